// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.gateway.kafka.AdminException;
import io.tailrace.gateway.kafka.KafkaApis;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.jspecify.annotations.Nullable;

/** The admin routes that move a topic's partitions to other nodes and cancel moves. */
final class PartitionMoves {

    private static final int TIMEOUT_MS = 30_000;

    private final KafkaApis apis;

    PartitionMoves(KafkaApis apis) {
        this.apis = apis;
    }

    /**
     * Reassigns partitions. The body's {@code replicas} maps each partition to its new nodes, or to null to cancel its
     * reassignment.
     */
    Future<JsonObject> alter(AdminCall ask) {
        ReassignableTopic topic = new ReassignableTopic().setName(ask.name());
        for (Map.Entry<String, Object> move : ask.required("replicas", JsonObject.class)) {
            if (!move.getKey().matches("\\d{1,9}")) {
                throw AdminException.invalid("replicas must have the numbers of partitions as names");
            }
            topic.partitions()
                    .add(new ReassignablePartition()
                            .setPartitionIndex(Integer.parseInt(move.getKey()))
                            .setReplicas(nodes(move.getValue())));
        }
        AlterPartitionReassignmentsRequestData request = new AlterPartitionReassignmentsRequestData()
                .setTimeoutMs(TIMEOUT_MS)
                .setTopics(List.of(topic));
        return apis.ask(ask.visitor(), 0, request, AlterPartitionReassignmentsResponseData.class)
                .map(response -> {
                    AdminException.check(response.errorCode(), response.errorMessage());
                    response.responses().forEach(of -> of.partitions()
                            .forEach(partition ->
                                    AdminException.check(partition.errorCode(), partition.errorMessage())));
                    return new JsonObject();
                });
    }

    private static @Nullable List<Integer> nodes(@Nullable Object value) {
        if (value == null) {
            return null;
        }
        if (!(value instanceof JsonArray list) || list.isEmpty()) {
            throw AdminException.invalid("each of replicas must be a list of nodes, or null");
        }
        List<Integer> nodes = new ArrayList<>();
        for (Object node : list) {
            if (!(node instanceof Integer id)) {
                throw AdminException.invalid("a node is named by its number");
            }
            nodes.add(id);
        }
        return nodes;
    }
}
