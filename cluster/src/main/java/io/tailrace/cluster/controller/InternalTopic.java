// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The intended settings of a topic in which coordinators store their state. It is compacted, and never compressed by
 * the broker.
 *
 * @param replicationFactor the number of replicas once there are enough nodes
 * @param minInSync {@code min.insync.replicas}; capped at the number of replicas, so that a single node can serve at
 *     once
 */
public record InternalTopic(String name, int partitions, int replicationFactor, int minInSync, int segmentBytes) {

    /** The nodes' keys allow smaller segments than a topic does. The controller would refuse to create such a topic. */
    private static final int MIN_SEGMENT_BYTES = 1 << 20;

    /**
     * Returns the default {@code min.insync.replicas}: 2, so that no record depends on one disk. With a replication
     * factor of 2 it is 1, so that one replica may be down.
     */
    public static int defaultMinInSync(int replicationFactor) {
        return replicationFactor == 2 ? 1 : 2;
    }

    /**
     * Returns the request that creates this topic, with no more replicas than there are nodes. So clients do not wait
     * for nodes that may never join; the controller adds replicas when they do.
     */
    public NewTopic creation(ClusterImage image) {
        Map<String, Optional<String>> configs = new HashMap<>();
        configs.put(TopicConfig.CLEANUP_POLICY_CONFIG, Optional.of(TopicConfig.CLEANUP_POLICY_COMPACT));
        configs.put(TopicConfig.COMPRESSION_TYPE_CONFIG, Optional.of("producer"));
        configs.put(
                TopicConfig.SEGMENT_BYTES_CONFIG,
                Optional.of(Integer.toString(Math.max(segmentBytes, MIN_SEGMENT_BYTES))));
        safeguards().forEach((key, value) -> configs.put(key, Optional.of(value)));
        return new NewTopic(
                name,
                partitions,
                (int) Math.max(1, Math.min(replicationFactor, ScalingNodes.placeable(image))),
                new TreeMap<>(),
                configs);
    }

    /** Returns the settings that protect the topic's records against the loss of one disk. */
    Map<String, String> safeguards() {
        return Map.of(
                TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
                Integer.toString(minInSync),
                TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
                "false");
    }
}
