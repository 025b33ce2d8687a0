// SPDX-License-Identifier: Apache-2.0
/**
 * The APIs of Kafka Streams groups (KIP-1071). Start reading at
 * {@link io.tailrace.broker.api.streams.StreamsGroupHeartbeatApi}.
 */
@NullMarked
package io.tailrace.broker.api.streams;

import org.jspecify.annotations.NullMarked;
