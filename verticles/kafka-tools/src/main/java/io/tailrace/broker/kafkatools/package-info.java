// SPDX-License-Identifier: Apache-2.0
/**
 * The commands from Kafka's tutorials: Apache Kafka's own tools, run from their own jars, and the few commands that work
 * differently here.
 */
@NullMarked
package io.tailrace.broker.kafkatools;

import org.jspecify.annotations.NullMarked;
