// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.vertx.core.Future;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The address of each node, as it has reported it. A process that reports a known node id at another address has either moved, or
 * was started from a copied configuration. So it gets the id only if no other process answers to it at the old address.
 *
 * <p>Thread-safe.
 */
final class NodeAddresses {

    /**
     * A process that says it is a node.
     *
     * @param hasCluster false while it has no data, and has not found a cluster
     */
    record Claimant(NodeEndpoints endpoints, boolean hasCluster) {

        /** Returns true if this is another process with the same node id, and has at least as good a claim to it. */
        boolean excludes(Claimant other) {
            return endpoints.nodeId() == other.endpoints.nodeId()
                    && !endpoints.address().equals(other.endpoints.address())
                    && !endpoints.busId().equals(other.endpoints.busId())
                    && (hasCluster || !other.hasCluster);
        }
    }

    private final Map<Integer, PeerAddress> byNode = new ConcurrentHashMap<>();
    private final Function<PeerAddress, Future<Optional<Claimant>>> probe;

    /** @param probe asks which node of this cluster runs at an address; its future never fails */
    NodeAddresses(Function<PeerAddress, Future<Optional<Claimant>>> probe) {
        this.probe = probe;
    }

    /** Stores the claimant's address, or returns that of the running process which has its node id. */
    Future<Optional<PeerAddress>> claim(Claimant claimant) {
        NodeEndpoints endpoints = claimant.endpoints();
        PeerAddress known = byNode.putIfAbsent(endpoints.nodeId(), endpoints.address());
        if (known == null || known.equals(endpoints.address())) {
            return Future.succeededFuture(Optional.empty());
        }
        return probe.apply(known).map(holder -> {
            if (holder.isPresent() && holder.get().excludes(claimant)) {
                return Optional.of(known);
            }
            byNode.put(endpoints.nodeId(), endpoints.address());
            return Optional.empty();
        });
    }

    Optional<PeerAddress> of(int nodeId) {
        return Optional.ofNullable(byNode.get(nodeId));
    }

    /** Returns a copy of the addresses, by node id. */
    Map<Integer, PeerAddress> all() {
        return new HashMap<>(byNode);
    }
}
