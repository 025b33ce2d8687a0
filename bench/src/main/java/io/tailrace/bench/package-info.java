// SPDX-License-Identifier: Apache-2.0
/**
 * A benchmark that compares Kafka-protocol brokers on one machine. It runs the same workload on each in turn, and
 * reports medians and ratios. Start reading at {@link io.tailrace.bench.Bench}.
 *
 * <p>The load comes from Apache Kafka's own blocking clients, so that all brokers are measured with the client that
 * users have. No code outside this package may use those clients. Classes are not thread-safe unless they say so.
 */
@NullMarked
package io.tailrace.bench;

import org.jspecify.annotations.NullMarked;
