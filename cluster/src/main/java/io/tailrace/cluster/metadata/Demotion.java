// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.Arrays;
import java.util.Optional;

/**
 * The reason why a running node gives up its leaderships and leaves the ISRs wherever other replicas can do without it.
 * It keeps copying its partitions, and keeps serving those that need it.
 *
 * <p>The controller stores the reason in the node's setting {@value #KEY}, which earlier releases can read.
 */
public enum Demotion {
    SLOW_DISK("slow-disk", "its disk is far slower than those of the other nodes"),
    BROKEN_LINK("broken-link", "it cannot reach another running node");

    public static final String KEY = "node.demoted";

    /** A demotion never leaves fewer in-sync replicas than this, even if {@code min.insync.replicas} is 1. */
    private static final int MIN_REPLICAS = 2;

    private final String value;
    private final String description;

    Demotion(String value, String description) {
        this.value = value;
        this.description = description;
    }

    /** Returns the value of the setting. */
    public String value() {
        return value;
    }

    /** Returns the reason as a clause about the node, for logs and status. */
    public String description() {
        return description;
    }

    /** Returns why a node is demoted, or empty if it is not. */
    public static Optional<Demotion> of(int node, ClusterImage image) {
        String value = image.configs(ConfigTarget.broker(node)).get(KEY);
        return value == null
                ? Optional.empty()
                : Arrays.stream(values()).filter(it -> it.value.equals(value)).findFirst();
    }

    /**
     * Returns true if a partition can keep a demoted node out of its ISR. A reassignment cannot, because it completes
     * only when all its replicas are in sync.
     */
    public static boolean canSpare(PartitionImage partition, int node, int minInSync) {
        int others = partition.isr().size() - (partition.isr().contains(node) ? 1 : 0);
        return others - partition.late().size() >= Math.max(MIN_REPLICAS, minInSync)
                && partition.addingReplicas().isEmpty()
                && partition.removingReplicas().isEmpty();
    }
}
