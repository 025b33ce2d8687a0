// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.broker.nodes.NodeApis;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.gateway.access.Visitor;
import io.tailrace.gateway.kafka.KafkaApis;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Sends the gateway's Kafka requests to the node that can answer: a group's coordinator, a partition's leader, or the node that a
 * setting belongs to. Like Kafka's admin client, it splits requests for several nodes and merges the responses.
 */
public final class ClusterApis implements KafkaApis {

    private final int nodeId;
    private final MetadataView metadata;
    private final NodeApis nodes;

    public ClusterApis(int nodeId, MetadataView metadata, NodeApis nodes) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.nodes = nodes;
    }

    @Override
    public Future<ApiMessage> askNode(int node, Visitor visitor, short version, ApiMessage request) {
        return nodes.ask(node, visitor.principal(), visitor.host(), visitor.clientId(), version, request);
    }

    @Override
    public Future<ApiMessage> ask(Visitor visitor, short version, ApiMessage request) {
        RequestParts parts = RequestParts.of(request, metadata.image(), nodeId);
        Map<Integer, ApiMessage> byNode = parts.byNode();
        List<Future<ApiMessage>> answers = new ArrayList<>();
        byNode.forEach((node, part) ->
                answers.add(nodes.ask(node, visitor.principal(), visitor.host(), visitor.clientId(), version, part)));
        if (answers.size() == 1) {
            return answers.get(0);
        }
        if (!parts.allNodes()) {
            return Future.all(answers).map(all -> RequestParts.merged(all.list()));
        }
        // Other nodes take over the share of a stopping node, and their responses are better than none.
        return Future.join(answers).transform(any -> {
            List<ApiMessage> responses = answers.stream()
                    .filter(Future::succeeded)
                    .map(Future::result)
                    .toList();
            return responses.isEmpty() ? answers.get(0) : Future.succeededFuture(RequestParts.merged(responses));
        });
    }
}
