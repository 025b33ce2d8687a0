// SPDX-License-Identifier: Apache-2.0
/**
 * The reactive client: Kafka's protocol on a Vert.x event loop, with Mutiny's {@code Uni} and {@code Multi} as its API. It starts no
 * thread and blocks none, and also works with Apache Kafka.
 *
 * <p>Start with {@link io.tailrace.client.TailraceClient}, {@link io.tailrace.client.Producer} and {@link io.tailrace.client.Consumer}.
 * The packages below {@code io.tailrace.client.internal} are not part of the API, and may change in any release.
 */
@NullMarked
package io.tailrace.client;

import org.jspecify.annotations.NullMarked;
