// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.broker.api.config.CommandConfigsApi;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.gateway.presence.Audience;
import io.tailrace.protocol.DisconnectProtocol;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves {@link DisconnectProtocol}. It also asks fenced nodes, which can still have connections. */
public record DisconnectResource(Vertx vertx, MetadataView metadata) implements CommandConfigsApi.Resource {

    @Override
    public byte type() {
        return DisconnectProtocol.RESOURCE_TYPE;
    }

    /** Deleting a user needs the same. */
    @Override
    public List<AclOperation> commandOperations() {
        return List.of(AclOperation.ALTER);
    }

    @Override
    public Future<DescribeConfigsResponseData> describe(DescribeConfigsRequestData request, boolean isFromNode) {
        return Future.succeededFuture(CommandConfigsApi.described(
                request, Outcome.refused(Errors.INVALID_REQUEST, "connections have no settings"), List.of()));
    }

    @Override
    public Future<IncrementalAlterConfigsResponseData> command(
            IncrementalAlterConfigsRequestData request, boolean isFromNode) {
        if (request.validateOnly()) {
            return Future.succeededFuture(CommandConfigsApi.reported(request, Outcome.ok()));
        }
        String user = request.resources().iterator().next().resourceName();
        Map<Integer, Future<Integer>> closed = new TreeMap<>();
        metadata.image().brokers().keySet().forEach(node -> closed.put(node, Audience.disconnect(vertx, node, user)));
        return Future.join(List.copyOf(closed.values()))
                .transform(any -> Future.succeededFuture(CommandConfigsApi.reported(request, outcome(user, closed))));
    }

    private static Outcome outcome(String user, Map<Integer, Future<Integer>> closed) {
        int total = closed.values().stream()
                .filter(Future::succeeded)
                .mapToInt(Future::result)
                .sum();
        String report = "closed " + total + (total == 1 ? " connection of " : " connections of ") + user;
        String unreached = closed.entrySet().stream()
                .filter(it -> it.getValue().failed())
                .map(it -> it.getKey().toString())
                .collect(Collectors.joining(", "));
        return unreached.isEmpty()
                ? new Outcome(Errors.NONE, report)
                : Outcome.refused(
                        Errors.BROKER_NOT_AVAILABLE,
                        report + ", but the user may still be connected to node " + unreached
                                + ", which has not responded or runs a release before 0.7.0");
    }
}
