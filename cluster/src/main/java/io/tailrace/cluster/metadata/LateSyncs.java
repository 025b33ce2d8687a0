// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.Map;

/**
 * A retired topic option. With it, leaders of earlier releases let some followers confirm a batch before they sync it. These are
 * the <em>late</em> replicas; {@link PartitionImage#late} lists them, so that the controller never relies on their disks.
 *
 * <p>A leader of this release empties that list, and its followers always sync (docs/decisions/0041).
 */
public final class LateSyncs {

    public static final String KEY = "follower.late.sync.enable";

    /** Nodes report level 1 of this feature if they can read partitions with late replicas. */
    public static final String FEATURE = "late.sync.version";

    private LateSyncs() {}

    /**
     * Returns true if the topic enables late syncs. Only its own configuration counts: there is no cluster-wide
     * default.
     */
    public static boolean isOn(Map<String, String> topicConfigs) {
        String value = topicConfigs.get(KEY);
        return value != null && Boolean.parseBoolean(value.strip());
    }
}
