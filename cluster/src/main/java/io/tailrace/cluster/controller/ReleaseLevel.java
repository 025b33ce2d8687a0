// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;

/**
 * The one feature that guards all new records and messages of a release. Each node reports the level of its own release.
 * The cluster's level is never raised, so an upgrade needs no command, and a node may return with the previous release.
 */
public final class ReleaseLevel {

    public static final String FEATURE = "release.level";

    /** The level of {@link #OLDEST_PEER}. Every node of a cluster has it, so it guards nothing. */
    public static final short V0_8 = 8;

    public static final short V0_9 = 9;

    public static final short CURRENT = V0_9;

    /** The oldest release that forms a cluster with this one. */
    public static final String OLDEST_PEER = "0.8.0";

    private ReleaseLevel() {}

    /** Returns true if a node of this level forms no cluster with this release. */
    public static boolean isTooOld(short level) {
        return level < V0_8;
    }

    /** Returns the message for the operator of a node that is too old. */
    public static String refusal(int node) {
        return "Node " + node + " runs a release before " + OLDEST_PEER
                + ", and only neighbouring releases form a cluster." + " Upgrade every such node to " + OLDEST_PEER
                + " first, or stop all nodes and start them with the new release.";
    }

    /** Returns true if every registered node is known to have this level. Only a registered node or the controller may ask. */
    public static boolean isReachedByAll(short level, ClusterImage image) {
        // The levels of a single node are not stored.
        return image.brokers().size() < 2
                || image.brokers().keySet().stream().allMatch(node -> isReachedBy(node, level, image));
    }

    /** Returns true if the last registered process of another node is known to have this level. */
    public static boolean isReachedBy(int node, short level, ClusterImage image) {
        return image.brokers().containsKey(node)
                && StoredFeatures.of(node, image)
                        .filter(levels -> levels.getOrDefault(FEATURE, (short) 0) >= level)
                        .isPresent();
    }
}
