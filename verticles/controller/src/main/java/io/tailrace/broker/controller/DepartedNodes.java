// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the fenced nodes that the controller unregisters by itself, because container platforms remove nodes without
 * notice. Stateless nodes and those being removed are unregistered after a minute. A node that was declared lost waits
 * a further {@code node.replacement.ms}, because it may only be cut off, and would stop on finding itself unregistered.
 * A storage node that still has replicas is never unregistered.
 *
 * <p>Runs on the controller's context.
 */
final class DepartedNodes {

    static final long AWAY_MS = 60_000;

    private final long lostMs;

    /** The time since which each node has been away, by node id. */
    private final Map<Integer, Long> awaySinceMs = new HashMap<>();

    DepartedNodes(long replacementMs) {
        this.lostMs = Math.max(AWAY_MS, replacementMs);
    }

    /**
     * Returns the nodes that have been away long enough to be unregistered. Their waiting time then restarts, so a node
     * that stays registered is returned again later.
     */
    List<Integer> due(ClusterImage image, long nowMs) {
        List<Integer> away = image.brokers().values().stream()
                .filter(it -> it.fenced() && !ScalingNodes.isStaying(it.id(), image))
                .map(BrokerImage::id)
                .toList();
        awaySinceMs.keySet().retainAll(away);
        List<Integer> due = away.stream()
                .filter(it -> nowMs - awaySinceMs.computeIfAbsent(it, first -> nowMs) >= delayMs(it, image))
                .toList();
        due.forEach(awaySinceMs::remove);
        return due.stream()
                .filter(it -> ScalingNodes.isStateless(it, image) || isEmpty(it, image))
                .toList();
    }

    private long delayMs(int node, ClusterImage image) {
        return ScalingNodes.isStateless(node, image) || ScalingNodes.isLeaving(node, image) ? AWAY_MS : lostMs;
    }

    private static boolean isEmpty(int node, ClusterImage image) {
        return image.topics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .noneMatch(partition -> partition.replicas().contains(node));
    }
}
