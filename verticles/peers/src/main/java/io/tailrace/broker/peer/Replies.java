// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.peer.FormationMessages.Reply;
import io.tailrace.broker.peer.FormationVote.Response;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The responses to one round of greetings.
 *
 * @param listed the addresses that each configured one stands for
 * @param isComplete true if every address responded
 */
record Replies(Map<PeerAddress, List<PeerAddress>> listed, Map<PeerAddress, Reply> byAddress, boolean isComplete) {

    Stream<Reply> all() {
        return byAddress.values().stream();
    }

    /** Returns the responses from the configured addresses. */
    Stream<Reply> ofListed() {
        return listed.values().stream()
                .flatMap(Collection::stream)
                .flatMap(address -> Optional.ofNullable(byAddress.get(address)).stream());
    }

    /** A node that responds at several addresses counts once, and this node not at all. */
    List<Response> votes(int self) {
        Map<Integer, Response> byNode = new LinkedHashMap<>();
        for (Reply reply : byAddress.values()) {
            reply.sender()
                    .filter(sender ->
                            sender.nodeId() != self || !reply.clusterId().isEmpty())
                    .ifPresent(sender -> byNode.merge(
                            sender.nodeId(),
                            new Response(sender.nodeId(), reply.clusterId(), reply.consents(), reply.founders()),
                            (one, other) -> one.consents() || !one.clusterId().isEmpty() ? one : other));
        }
        return List.copyOf(byNode.values());
    }

    /** Returns the configured addresses behind which no node responded. */
    List<PeerAddress> silent(PeerAddress self) {
        return listed.entrySet().stream()
                .filter(name -> !name.getKey().equals(self)
                        && name.getValue().stream().noneMatch(it -> it.equals(self) || byAddress.containsKey(it)))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the message for the operator, if a node knows another process with this node's id. */
    Optional<String> duplicate(int self) {
        return all().flatMap(it -> it.duplicateOf().stream())
                .findFirst()
                .map(address -> "node.id: another process runs as node " + self + " at " + address
                        + ". Give this one a node.id of its own, or stop the other first.");
    }
}
