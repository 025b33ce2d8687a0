// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The nodes of other clusters that respond at this node's configured addresses.
 *
 * <p>If such a cluster has a controller, clients of the shared address write to both clusters, so this node is not ready. A
 * foreign node without a controller serves nobody. It is only logged: one wrong volume must not stop a healthy cluster.
 */
final class ForeignNodes {

    private static final Logger LOG = LoggerFactory.getLogger(ForeignNodes.class);

    record Node(int nodeId, String clusterId, boolean hasController) {}

    private final int nodeId;
    private List<Node> nodes = List.of();
    private volatile Optional<String> conflict = Optional.empty();

    ForeignNodes(int nodeId) {
        this.nodeId = nodeId;
    }

    /** Replaces the known nodes with those of the latest round of greetings. */
    synchronized void update(String ownClusterId, List<Node> met) {
        met.stream()
                .filter(it -> !nodes.contains(it))
                .forEach(it -> LOG.error("node={} meets another cluster: {}", nodeId, describe(ownClusterId, it)));
        if (met.isEmpty() && !nodes.isEmpty()) {
            LOG.info("node={} no longer meets another cluster", nodeId);
        }
        nodes = met;
        conflict = met.stream().filter(Node::hasController).findFirst().map(it -> describe(ownClusterId, it));
    }

    /** Returns why this node is not ready, if another cluster serves at its addresses. */
    Optional<String> conflict() {
        return conflict;
    }

    private static String describe(String ownClusterId, Node node) {
        return "this node belongs to cluster " + ownClusterId + ", but node " + node.nodeId() + " to cluster "
                + node.clusterId() + ". Stop the nodes of one cluster, or correct controller.quorum.bootstrap.servers";
    }
}
