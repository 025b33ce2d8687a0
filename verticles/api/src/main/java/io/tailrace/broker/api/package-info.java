// SPDX-License-Identifier: Apache-2.0
/**
 * The handlers of Kafka's APIs: one class per API, in one subpackage per topic. This package has the code that several
 * topics share. Start reading at {@link io.tailrace.broker.request.KafkaApi}.
 *
 * <p>A handler runs on the event loop of the request's connection and never blocks it.
 */
@NullMarked
package io.tailrace.broker.api;

import org.jspecify.annotations.NullMarked;
