// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.nodes.NodeChannel;
import io.tailrace.cluster.bus.Addresses;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;

/** Asks nodes for their consent to a step that the controller's node cannot take back. */
final class StorePeers {
    private static final long TIMEOUT_MS = 10_000;

    /** A question to a node. */
    sealed interface Call {}

    /** Succeeds if {@code to} is the key of the node's secret, and the node also has the key {@code from}. */
    record CanChangeKey(String from, String to) implements Call {}

    /** Succeeds if each of the node's replicas of a recalled topic has all records. */
    record IsRecalled(Uuid topicId) implements Call {}

    record Response(boolean agrees) {}

    private final int nodeId;
    private final NodeChannel<Call, Response> channel;
    private final Function<Call, Future<Boolean>> handler;

    /** Serves the calls of other nodes on the current context. A failure of the handler counts as false. */
    StorePeers(Vertx vertx, TieringDependencies dependencies, Function<Call, Future<Boolean>> handler) {
        this.nodeId = dependencies.nodeId();
        this.handler = handler;
        this.channel =
                NodeChannel.withBuffers(vertx, dependencies.metadata(), Addresses::store, Call.class, Response.class);
        channel.serve(nodeId, call -> handler.apply(call).otherwise(false).map(Response::new));
    }

    /** Returns the nodes that do not agree, or do not respond. */
    Future<List<Integer>> dissenters(Collection<Integer> nodes, Call call) {
        Map<Integer, Future<Boolean>> responses = new TreeMap<>();
        for (int node : nodes) {
            Future<Boolean> response = node == nodeId
                    ? handler.apply(call)
                    : channel.ask(node, call, TIMEOUT_MS).map(Response::agrees);
            responses.put(node, response.otherwise(false));
        }
        return Future.all(List.copyOf(responses.values())).map(all -> responses.entrySet().stream()
                .filter(it -> !it.getValue().result())
                .map(Map.Entry::getKey)
                .toList());
    }
}
