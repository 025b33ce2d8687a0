// SPDX-License-Identifier: Apache-2.0
/**
 * The settings of topics, groups and brokers: their keys, the source of each value, and the validation of changes.
 *
 * <p>Names, types, defaults and allowed values are Kafka's, except for the two durability defaults that
 * {@link io.tailrace.cluster.config.TopicConfigs} names. Start reading there. {@link io.tailrace.cluster.config.ConfigLayers} has
 * the order of precedence, and {@link io.tailrace.cluster.config.KafkaConfigPolicy} validates changes.
 *
 * <p>Everything here is immutable or a pure function, and safe on any thread.
 */
@NullMarked
package io.tailrace.cluster.config;

import org.jspecify.annotations.NullMarked;
