// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest.BrokerHeartbeat;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.protocol.view.ViewDefinition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Knows from heartbeats which replicas of views and scheduling topics have their sorted store ready. A leader without one
 * accepts records, but serves no table and delivers no schedule until it has built the store.
 *
 * <p>This is only a hint for the choice among in-sync replicas, so it is not in the metadata log. A heartbeat without
 * that report counts as ready.
 *
 * <p>The ISR depends only on the log, because a failing store would otherwise cost durability, and could stop
 * producers.
 */
final class StoreReadiness {

    /** How long a reassignment waits for a store after all its replicas are in sync. */
    static final long MAX_WAIT_MS = 15 * 60_000;

    /** The stores of one topic. */
    interface Stores {

        /** For a topic without stores. */
        Stores NONE = new Stores() {
            @Override
            public boolean isReady(PartitionImage partition, int node) {
                return true;
            }

            @Override
            public boolean isLacking(PartitionImage partition, int node) {
                return false;
            }

            @Override
            public boolean mayDelayReassignment(PartitionImage partition) {
                return false;
            }
        };

        boolean isReady(PartitionImage partition, int node);

        /** A node that this controller has not heard yet is neither ready nor lacking. */
        boolean isLacking(PartitionImage partition, int node);

        boolean mayDelayReassignment(PartitionImage partition);

        /** Returns true if a planned change to this successor must wait. It need not if the leader has no store either. */
        default boolean delays(PartitionImage partition, int successor) {
            return !isReady(partition, successor) && !isLacking(partition, partition.leader());
        }
    }

    private final Map<Integer, BrokerHeartbeat> reports = new HashMap<>();

    /** The time at which {@link #copied} first saw each reassignment with all its replicas in sync. */
    private final Map<TopicPartition, Long> copiedMs = new HashMap<>();

    private final Set<TopicPartition> overdue = new HashSet<>();

    static boolean hasStores(TopicImage topic) {
        return ViewDefinition.isView(topic.configs()) || ScheduleTopics.isEnabled(topic.configs());
    }

    /** Called when this node becomes the controller. */
    void begin() {
        reports.clear();
        copiedMs.clear();
        overdue.clear();
    }

    void heard(BrokerHeartbeat heartbeat, ClusterImage image) {
        if (isCurrent(heartbeat, image)) {
            reports.put(heartbeat.nodeId(), heartbeat);
        }
    }

    void forget(int node) {
        reports.remove(node);
    }

    /** Records the reassignments that have all their replicas in sync now. */
    void copied(Set<TopicPartition> partitions, long nowMs) {
        copiedMs.keySet().retainAll(partitions);
        overdue.retainAll(partitions);
        for (TopicPartition partition : partitions) {
            if (nowMs - copiedMs.computeIfAbsent(partition, first -> nowMs) >= MAX_WAIT_MS) {
                overdue.add(partition);
            }
        }
    }

    private static boolean isCurrent(BrokerHeartbeat report, ClusterImage image) {
        BrokerImage broker = image.brokers().get(report.nodeId());
        return broker != null && broker.epoch() == report.brokerEpoch();
    }

    Stores of(TopicImage topic, ClusterImage image) {
        if (!hasStores(topic)) {
            return Stores.NONE;
        }
        return new Stores() {
            @Override
            public boolean isReady(PartitionImage partition, int node) {
                BrokerHeartbeat report = reports.get(node);
                return report != null
                        && isCurrent(report, image)
                        && report.readyStores()
                                .map(ready -> ready.getOrDefault(topic.id(), List.of())
                                        .contains(partition.index()))
                                .orElse(true);
            }

            @Override
            public boolean isLacking(PartitionImage partition, int node) {
                return reports.containsKey(node) && !isReady(partition, node);
            }

            @Override
            public boolean mayDelayReassignment(PartitionImage partition) {
                return !overdue.contains(new TopicPartition(topic.name(), partition.index()));
            }
        };
    }
}
