// SPDX-License-Identifier: Apache-2.0
/** The API of Reactor Kafka on the reactive client. Most programs migrate by changing their imports. Start with {@link io.tailrace.client.reactor.KafkaReceiver} and {@link io.tailrace.client.reactor.KafkaSender}. */
@NullMarked
package io.tailrace.client.reactor;

import org.jspecify.annotations.NullMarked;
