// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Stateless nodes that have been away for a minute. The controller takes them out of the cluster: an autoscaler removes such nodes without notice.
 *
 * <p>On the context of the controller.
 */
final class DepartedNodes {

    static final long AWAY_MS = 60_000;

    /** By node id. */
    private final Map<Integer, Long> awaySinceMs = new HashMap<>();

    /** Nodes to take out now; each is named again after the same time if it is still there. */
    List<Integer> due(ClusterImage image, long nowMs) {
        List<Integer> away = image.brokers().values().stream()
                .filter(it -> it.fenced() && ScalingNodes.isStateless(it.id(), image))
                .map(BrokerImage::id)
                .toList();
        awaySinceMs.keySet().retainAll(away);
        List<Integer> due = away.stream()
                .filter(it -> nowMs - awaySinceMs.computeIfAbsent(it, first -> nowMs) >= AWAY_MS)
                .toList();
        due.forEach(awaySinceMs::remove);
        return due;
    }
}
