// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.liveness.Timeouts;
import io.tailrace.cluster.metadata.MetadataRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/**
 * The settings of a controller, fixed at its start.
 *
 * @param nodeId the node that it runs on
 * @param clusterId the cluster that the node's data belongs to; becomes the id of a cluster that is yet to be formed
 * @param features the feature levels that this release supports, by feature name
 * @param incarnationId the id of this process. A registration with this node's id and another incarnation id is
 *     rejected as a duplicate; empty skips that check
 * @param internalTopics the intended settings of the coordinators' topics; the controller does not create them, but
 *     adds replicas that are missing
 * @param restored the first records of a cluster that is restored from a backup; else empty
 */
public record ControllerConfig(
        int nodeId,
        String clusterId,
        TopicDefaults topics,
        Map<String, FeatureLevels> features,
        Optional<Uuid> incarnationId,
        Liveness liveness,
        List<InternalTopic> internalTopics,
        Scaling scaling,
        List<MetadataRecord> restored) {

    /** Creates the settings for a cluster that is not restored from a backup. */
    public ControllerConfig(
            int nodeId,
            String clusterId,
            TopicDefaults topics,
            Map<String, FeatureLevels> features,
            Optional<Uuid> incarnationId,
            Liveness liveness,
            List<InternalTopic> internalTopics,
            Scaling scaling) {
        this(nodeId, clusterId, topics, features, incarnationId, liveness, internalTopics, scaling, List.of());
    }

    /** Uses the default limits for replica moves. */
    public ControllerConfig(
            int nodeId,
            String clusterId,
            TopicDefaults topics,
            Map<String, FeatureLevels> features,
            Optional<Uuid> incarnationId,
            Liveness liveness,
            List<InternalTopic> internalTopics) {
        this(
                nodeId,
                clusterId,
                topics,
                features,
                incarnationId,
                liveness,
                internalTopics,
                new Scaling(Scaling.DEFAULT_DISK_MAX_PERCENT, Scaling.DEFAULT_SHUTDOWN_WAIT_MS));
    }

    /** Uses Kafka's default timeouts, and skips the incarnation check. */
    public ControllerConfig(int nodeId, String clusterId, TopicDefaults topics, Map<String, FeatureLevels> features) {
        this(
                nodeId,
                clusterId,
                topics,
                features,
                Optional.empty(),
                new Liveness(9_000, Timeouts.DEFAULT.nodeMs(), true, 300_000));
    }

    /** Creates settings without internal topics. */
    public ControllerConfig(
            int nodeId,
            String clusterId,
            TopicDefaults topics,
            Map<String, FeatureLevels> features,
            Optional<Uuid> incarnationId,
            Liveness liveness) {
        this(nodeId, clusterId, topics, features, incarnationId, liveness, List.of());
    }

    /** Returns a copy with this incarnation id. */
    public ControllerConfig with(Uuid incarnation) {
        return new ControllerConfig(
                nodeId,
                clusterId,
                topics,
                features,
                Optional.of(incarnation),
                liveness,
                internalTopics,
                scaling,
                restored);
    }

    /** Returns the highest level of each feature, as a node reports it to the controller. */
    public Map<String, Short> highestLevels() {
        Map<String, Short> highest = new HashMap<>();
        features.forEach((feature, levels) -> highest.put(feature, levels.highest()));
        return highest;
    }

    public ControllerConfig {
        features = Map.copyOf(features);
        internalTopics = List.copyOf(internalTopics);
    }

    /**
     * The timeouts for fencing nodes, and the schedule for rebalancing leaders.
     *
     * @param sessionTimeoutMs {@code broker.session.timeout.ms}: a node that is silent for so long is fenced
     * @param nodeTimeoutMs {@code node.timeout.ms}: a node whose pings the voters miss for so long is fenced
     * @param rebalance {@code auto.leader.rebalance.enable}
     * @param rebalanceIntervalMs {@code leader.imbalance.check.interval.seconds}
     * @param replacementMs {@code node.replacement.ms}: the replicas of a node that is down for so long are moved to
     *     other nodes; 0 for never
     * @param demotes {@code node.demotion.enable}
     */
    public record Liveness(
            long sessionTimeoutMs,
            long nodeTimeoutMs,
            boolean rebalance,
            long rebalanceIntervalMs,
            long replacementMs,
            boolean demotes) {

        /** Creates settings with which sick nodes are demoted. */
        public Liveness(
                long sessionTimeoutMs,
                long nodeTimeoutMs,
                boolean rebalance,
                long rebalanceIntervalMs,
                long replacementMs) {
            this(sessionTimeoutMs, nodeTimeoutMs, rebalance, rebalanceIntervalMs, replacementMs, true);
        }

        /** Creates settings with which the replicas of a failed node are never moved to other nodes automatically. */
        public Liveness(long sessionTimeoutMs, long nodeTimeoutMs, boolean rebalance, long rebalanceIntervalMs) {
            this(sessionTimeoutMs, nodeTimeoutMs, rebalance, rebalanceIntervalMs, 0);
        }
    }

    /**
     * The limits for replica moves and controlled shutdowns.
     *
     * @param diskMaxPercent moves fill a node's disks up to this percentage ({@code replica.move.disk.max.percent})
     * @param shutdownWaitMs the maximum time that a controlled shutdown is delayed while partitions would fall below
     *     {@code min.insync.replicas} without the node ({@code controlled.shutdown.wait.ms})
     */
    public record Scaling(int diskMaxPercent, long shutdownWaitMs) {

        /** The default of {@code replica.move.disk.max.percent}. */
        public static final int DEFAULT_DISK_MAX_PERCENT = 85;

        /** The default of {@code controlled.shutdown.wait.ms}. */
        public static final long DEFAULT_SHUTDOWN_WAIT_MS = 30_000;
    }

    /**
     * The broker's settings for creating and deleting topics.
     *
     * @param partitions {@code num.partitions}
     * @param replicationFactor {@code default.replication.factor}
     * @param deletionAllowed {@code delete.topic.enable}
     * @param ignoreCase true if names that differ only in case collide, because they would share a directory
     */
    public record TopicDefaults(int partitions, int replicationFactor, boolean deletionAllowed, boolean ignoreCase) {

        public TopicDefaults(int partitions, int replicationFactor, boolean deletionAllowed) {
            this(partitions, replicationFactor, deletionAllowed, false);
        }
    }

    /**
     * The supported levels of one feature.
     *
     * @param initial the level of a new cluster; 0 leaves the feature off
     */
    public record FeatureLevels(short lowest, short highest, short initial) {}
}
