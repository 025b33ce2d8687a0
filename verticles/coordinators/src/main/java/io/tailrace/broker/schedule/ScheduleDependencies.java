// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.schedule;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.outbox.ClusterLog;
import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.store.ReplicaStores;
import io.tailrace.log.LogConfig;
import io.vertx.core.Future;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * The parts of a node that deliver schedules.
 *
 * @param configs returns a topic's settings on top of this node's defaults
 * @param producerIds returns a new id on each call
 * @param onDelivered receives the lateness of each record that a target has acknowledged, in milliseconds
 */
public record ScheduleDependencies(
        int nodeId,
        Bus bus,
        MetadataView metadata,
        Function<TopicImage, LogConfig> configs,
        ReplicaStores stores,
        ClusterLog log,
        Supplier<Future<Long>> producerIds,
        MemoryAccount memory,
        LongConsumer onDelivered) {}
