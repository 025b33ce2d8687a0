// SPDX-License-Identifier: Apache-2.0
/**
 * The JSON admin API for the console and for scripts. Start reading at {@link io.tailrace.gateway.admin.AdminRoutes}, the table of routes.
 * {@code openapi.json} in the module http-api describes the same table, and a test compares the two.
 *
 * <p>Changes and group requests go to Kafka's APIs over the event bus ({@link io.tailrace.gateway.kafka.KafkaApis}), which validate and
 * authorise them as for any client. Other reads use the cluster image and the log shards, so ten thousand topics need no request each. Objects
 * belong to one event loop.
 */
@NullMarked
package io.tailrace.gateway.admin;

import org.jspecify.annotations.NullMarked;
