// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The topic option that lets some followers confirm a batch before they sync it. These are the <em>late</em> replicas; {@link
 * PartitionImage#late} lists them, so that the controller never relies on their disks.
 */
public final class LateSyncs {

    public static final String KEY = "follower.late.sync.enable";

    /** Nodes report level 1 of this feature if they can read partitions with late replicas. */
    public static final String FEATURE = "late.sync.version";

    private LateSyncs() {}

    /** Only a topic's own configuration counts: there is no default for all topics. */
    public static boolean isOn(Map<String, String> topicConfigs) {
        String value = topicConfigs.get(KEY);
        return value != null && Boolean.parseBoolean(value.strip());
    }

    /**
     * Returns the in-sync followers that should be late, in ascending order. There are none during a reassignment.
     *
     * <p>The leader and the followers with the next higher node ids sync at once. A follower therefore treats most
     * partitions of one leader alike, which matters because it fetches them together.
     *
     * @param minInSync the number of replicas that sync immediately
     */
    public static List<Integer> wanted(TopicImage topic, PartitionImage partition, int minInSync) {
        if (!isOn(topic.configs())
                || !partition.addingReplicas().isEmpty()
                || !partition.removingReplicas().isEmpty()) {
            return List.of();
        }
        return partition.isr().stream()
                .sorted(Comparator.comparing(node -> node - partition.leader(), Integer::compareUnsigned))
                .skip(minInSync)
                .sorted()
                .toList();
    }
}
