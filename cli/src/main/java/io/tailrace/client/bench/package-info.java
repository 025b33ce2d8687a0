// SPDX-License-Identifier: Apache-2.0
/**
 * Compares Kafka-protocol brokers on one machine: the same workload on each in turn, medians and ratios. Start
 * reading at {@link io.tailrace.client.bench.Bench}.
 *
 * <p>The load comes from Apache Kafka's own blocking clients, so that all brokers meet exactly the client that users
 * have. Nothing outside this package may use them. Classes are not thread-safe unless they say so.
 */
@NullMarked
package io.tailrace.client.bench;

import org.jspecify.annotations.NullMarked;
