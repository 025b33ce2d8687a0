// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.MoveProgress;
import io.tailrace.gateway.kafka.AdminException;
import io.tailrace.gateway.kafka.KafkaApis;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Drains nodes that are about to be removed, and responds when they are empty. It is meant for the hooks of container
 * platforms. If a request is interrupted, the drain continues, and repeating the request waits for it again.
 */
final class NodeRemoval {

    /** The maximum time that a request waits for a node to be drained. Moving much data takes hours. */
    static final int MAX_SECONDS = 86_400;

    private static final long LOOK_MS = 1_000;

    private final int nodeId;
    private final KafkaApis apis;
    private final MetadataView metadata;

    NodeRemoval(int nodeId, KafkaApis apis, MetadataView metadata) {
        this.nodeId = nodeId;
        this.apis = apis;
        this.metadata = metadata;
    }

    /** Drains the node that receives this request. */
    Future<JsonObject> drainThis(AdminCall ask) {
        return drain(ask, List.of(nodeId));
    }

    /** Drains the node whose id is in the request's path. */
    Future<JsonObject> drain(AdminCall ask) {
        if (!ask.name().matches("\\d{1,9}")) {
            throw AdminException.invalid("a node is named by its number");
        }
        int node = Integer.parseInt(ask.name());
        if (!metadata.image().brokers().containsKey(node)) {
            throw AdminException.notFound("there is no node " + node);
        }
        return drain(ask, List.of(node));
    }

    /** Shrinks the cluster to the requested number of nodes, by draining those with the highest ids. */
    Future<JsonObject> scale(AdminCall ask) {
        int wanted = ask.wholeNumber("nodes", 0);
        if (wanted < 1) {
            throw AdminException.invalid("nodes must be the number of nodes that stay, at least 1");
        }
        ClusterImage image = metadata.image();
        List<Integer> nodes = image.brokers().keySet().stream()
                .filter(node -> !ScalingNodes.isStateless(node, image))
                .sorted()
                .toList();
        List<Integer> staying = nodes.subList(0, Math.min(wanted, nodes.size()));
        // Some of the nodes that stay may have been partly drained by an earlier request. Mark them as joining, so that
        // the controller moves replicas back to them.
        return mark(ask, staying.stream().filter(this::isLeaving).toList(), ScalingNodes.JOINING)
                .compose(marked -> drain(ask, nodes.subList(staying.size(), nodes.size())));
    }

    /** Reports how much data the running replica moves have left to copy. */
    Future<JsonObject> progress(AdminCall ask) {
        if (!ask.visitor().seesCluster()) {
            throw new AdminException(Errors.CLUSTER_AUTHORIZATION_FAILED, null);
        }
        Map<String, Object> states = new TreeMap<>();
        metadata.image().brokers().keySet().forEach(node -> states.put(Integer.toString(node), state(node)));
        return Future.succeededFuture(new JsonObject()
                .put("moves", metadata.moves().map(NodeRemoval::json).orElse(null))
                .put("nodes", new JsonObject(states)));
    }

    static JsonObject json(MoveProgress moves) {
        return new JsonObject()
                .put("replicas", moves.replicas())
                .put("bytes", moves.bytes())
                .put("secondsLeft", moves.secondsLeft() < 0 ? null : moves.secondsLeft())
                .put("missingBytes", moves.missingBytes())
                .put("slowCopies", moves.slowCopies());
    }

    private String state(int node) {
        return metadata.image().configs(ConfigTarget.broker(node)).getOrDefault(ScalingNodes.KEY, "");
    }

    private boolean isLeaving(int node) {
        return state(node).equals(ScalingNodes.LEAVING);
    }

    private Future<JsonObject> drain(AdminCall ask, List<Integer> leaving) {
        int seconds = ask.number("seconds", MAX_SECONDS, 1, MAX_SECONDS);
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        return mark(ask, leaving.stream().filter(node -> !isLeaving(node)).toList(), ScalingNodes.LEAVING)
                .compose(marked -> untilEmpty(ask, leaving, deadlineNanos))
                .map(empty -> new JsonObject().put("removable", leaving));
    }

    private Future<Void> mark(AdminCall ask, List<Integer> nodes, String state) {
        if (nodes.isEmpty()) {
            return Future.succeededFuture();
        }
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        for (int node : nodes) {
            AlterConfigsResource resource = new AlterConfigsResource()
                    .setResourceType(ConfigResource.Type.BROKER.id())
                    .setResourceName(Integer.toString(node));
            resource.configs()
                    .add(new AlterableConfig()
                            .setName(ScalingNodes.KEY)
                            .setConfigOperation(AlterConfigOp.OpType.SET.id())
                            .setValue(state));
            request.resources().add(resource);
        }
        return apis.ask(ask.visitor(), 1, request, IncrementalAlterConfigsResponseData.class)
                .map(response -> {
                    response.responses().forEach(it -> AdminException.check(it.errorCode(), it.errorMessage()));
                    return null;
                });
    }

    private Future<Void> untilEmpty(AdminCall ask, List<Integer> nodes, long deadlineNanos) {
        long replicas = replicas(nodes, metadata.image());
        Future<Boolean> empty = replicas > 0 ? Future.succeededFuture(false) : hasNoVote(ask, nodes);
        return empty.compose(done -> {
            if (done) {
                return Future.succeededFuture();
            }
            if (System.nanoTime() - deadlineNanos >= 0) {
                return Future.failedFuture(new AdminException(
                        Errors.REQUEST_TIMED_OUT,
                        "nodes " + nodes + " still have " + replicas
                                + " replicas or a vote. The moves go on; repeat the request to wait for them"));
            }
            return vertx().timer(LOOK_MS, TimeUnit.MILLISECONDS)
                    .compose(later -> untilEmpty(ask, nodes, deadlineNanos));
        });
    }

    private static Vertx vertx() {
        return Vertx.currentContext().owner();
    }

    private static long replicas(List<Integer> nodes, ClusterImage image) {
        return image.topics().values().stream()
                .flatMap(topic -> topic.partitions().stream())
                .flatMap(partition -> partition.replicas().stream())
                .filter(nodes::contains)
                .count();
    }

    private Future<Boolean> hasNoVote(AdminCall ask, List<Integer> nodes) {
        DescribeQuorumRequestData request = new DescribeQuorumRequestData()
                .setTopics(List.of(new DescribeQuorumRequestData.TopicData()
                        .setTopicName("__cluster_metadata")
                        .setPartitions(List.of(new DescribeQuorumRequestData.PartitionData().setPartitionIndex(0)))));
        return nodes.isEmpty()
                ? Future.succeededFuture(true)
                : apis.ask(ask.visitor(), 2, request, DescribeQuorumResponseData.class)
                        .map(response -> {
                            AdminException.check(response.errorCode(), response.errorMessage());
                            return response.topics().stream()
                                    .flatMap(topic -> topic.partitions().stream())
                                    .flatMap(partition -> partition.currentVoters().stream())
                                    .noneMatch(voter -> nodes.contains(voter.replicaId()));
                        });
    }
}
