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
 * A topic in which coordinators keep their state, as it is meant to be. Compacted, and never compressed by the broker.
 *
 * @param replicationFactor how many replicas each partition has once there are nodes for them
 * @param minInSync {@code min.insync.replicas}; counts as far as there are replicas, so that a node alone serves at once
 */
public record InternalTopic(String name, int partitions, int replicationFactor, int minInSync, int segmentBytes) {

    /** Two, so that nothing is left to one disk; but one replica of two may be missing. */
    public static int usualMinInSync(int replicationFactor) {
        return replicationFactor == 2 ? 1 : 2;
    }

    /**
     * How to create it now: with as many replicas as there are nodes. Clients are not made to wait for nodes that may never come; the
     * controller adds replicas when they do.
     */
    public NewTopic creation(ClusterImage image) {
        Map<String, Optional<String>> configs = new HashMap<>();
        configs.put(TopicConfig.CLEANUP_POLICY_CONFIG, Optional.of(TopicConfig.CLEANUP_POLICY_COMPACT));
        configs.put(TopicConfig.COMPRESSION_TYPE_CONFIG, Optional.of("producer"));
        configs.put(TopicConfig.SEGMENT_BYTES_CONFIG, Optional.of(Integer.toString(segmentBytes)));
        safeguards().forEach((key, value) -> configs.put(key, Optional.of(value)));
        return new NewTopic(
                name,
                partitions,
                (int) Math.max(1, Math.min(replicationFactor, ScalingNodes.placeable(image))),
                new TreeMap<>(),
                configs);
    }

    /** What keeps its records from being lost with one disk. */
    Map<String, String> safeguards() {
        return Map.of(
                TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
                Integer.toString(minInSync),
                TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG,
                "false");
    }
}
