// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.admin;

import io.tailrace.cluster.controller.scaling.RackSpread;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.SystemTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.kafka.AdminException;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.protocol.Errors;

/** The admin routes for the whole cluster: nodes, disks and traffic. */
final class ClusterRoutes {

    private final int nodeId;
    private final long startedMs = System.currentTimeMillis();
    private final MetadataView metadata;
    private final PartitionStats stats;
    private final NodeHistory history;
    private final Traffic traffic;

    ClusterRoutes(int nodeId, MetadataView metadata, PartitionStats stats, NodeHistory history, Traffic traffic) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.stats = stats;
        this.history = history;
        this.traffic = traffic;
    }

    Future<JsonObject> cluster(AdminCall ask) {
        requireDescribe(ask);
        return stats.sample().map(this::cluster);
    }

    private JsonObject cluster(PartitionStats.Sample sample) {
        ClusterImage image = metadata.image();
        Map<Integer, Integer> leaders = new HashMap<>();
        Map<Integer, Integer> replicas = new HashMap<>();
        Map<Integer, Integer> inSync = new HashMap<>();
        int partitions = 0;
        int offline = 0;
        int underReplicated = 0;
        for (TopicImage topic : image.topics().values()) {
            for (PartitionImage partition : topic.partitions()) {
                partitions++;
                leaders.merge(partition.leader(), 1, Integer::sum);
                partition.replicas().forEach(replica -> replicas.merge(replica, 1, Integer::sum));
                partition.isr().forEach(replica -> inSync.merge(replica, 1, Integer::sum));
                offline += partition.leader() == PartitionImage.NO_LEADER ? 1 : 0;
                underReplicated += partition.isUnderReplicated() ? 1 : 0;
            }
        }
        JsonArray brokers = new JsonArray();
        image.brokers().values().stream()
                // Omit stateless nodes that are down: an autoscaler has probably removed them for good.
                .filter(it -> !it.fenced() || !ScalingNodes.isStateless(it.id(), image))
                .sorted((a, b) -> Integer.compare(a.id(), b.id()))
                .forEach(broker -> brokers.add(broker(broker, image, sample)
                        .put("leaders", leaders.getOrDefault(broker.id(), 0))
                        .put("replicas", replicas.getOrDefault(broker.id(), 0))
                        .put("inSync", inSync.getOrDefault(broker.id(), 0))));
        return new JsonObject()
                .put("clusterId", image.clusterId())
                .put("node", nodeId)
                .put("startedMs", startedMs)
                .put("controller", image.controllerId())
                .put("metadataVersion", image.version())
                .put("brokers", brokers)
                .put("topics", image.topics().size())
                .put(
                        "internalTopics",
                        image.topics().values().stream()
                                .filter(topic -> SystemTopics.contains(topic.name()))
                                .count())
                .put("partitions", partitions)
                .put("offlinePartitions", offline)
                .put("underReplicatedPartitions", underReplicated)
                .put(
                        "rackWarnings",
                        new JsonArray(RackSpread.racks(image)
                                .warnings(metadata.voters(), RackSpread.partitionsAtRisk(image))))
                .put("bytes", sample.bytes())
                .put("moves", metadata.moves().map(NodeRemoval::json).orElse(null))
                .put("directories", directories(image, sample));
    }

    private JsonObject broker(BrokerImage broker, ClusterImage image, PartitionStats.Sample sample) {
        PartitionStats.Node node = sample.nodes().get(broker.id());
        OptionalLong since = history.awaySince(broker.id());
        JsonArray listeners = new JsonArray();
        broker.endpoints()
                .forEach(endpoint -> listeners.add(new JsonObject()
                        .put("name", endpoint.listener())
                        .put("security", endpoint.securityProtocol())
                        .put("host", endpoint.host())
                        .put("port", endpoint.port())));
        return new JsonObject()
                .put("id", broker.id())
                .put("rack", broker.rack().orElse(null))
                .put("fenced", broker.fenced())
                .put("stateless", ScalingNodes.isStateless(broker.id(), image))
                .put("scaling", image.configs(ConfigTarget.broker(broker.id())).get(ScalingNodes.KEY))
                .put("awaySince", since.isPresent() ? since.getAsLong() : null)
                .put("controller", broker.id() == image.controllerId())
                .put("listeners", listeners)
                .put("reached", node != null)
                .put("bytes", node == null ? null : node.bytes());
    }

    private JsonArray directories(ClusterImage image, PartitionStats.Sample sample) {
        JsonArray directories = new JsonArray();
        image.brokers().keySet().stream()
                .filter(id -> !ScalingNodes.isStateless(id, image))
                .sorted()
                .forEach(id -> {
                    PartitionStats.Node reached = sample.nodes().get(id);
                    PartitionStats.Node node = reached == null ? history.last(id) : reached;
                    if (node != null) {
                        add(directories, id, node, reached != null);
                    }
                });
        return directories;
    }

    /**
     * Adds a node's log directories to the JSON array. For an offline node, these are the directories that it last
     * reported.
     */
    private static void add(JsonArray directories, int id, PartitionStats.Node node, boolean isReached) {
        node.directories()
                .values()
                .forEach(directory -> directories.add(new JsonObject()
                        .put("node", id)
                        .put("path", directory.path())
                        .put("online", isReached && directory.error() == Errors.NONE)
                        .put("away", !isReached)
                        .put("totalBytes", directory.totalBytes())
                        .put("usableBytes", directory.usableBytes())
                        .put("bytes", node.bytesByPath().getOrDefault(directory.path(), 0L))));
    }

    Future<JsonObject> traffic(AdminCall ask) {
        requireDescribe(ask);
        int most = ask.number("points", 150, 1, 900);
        var all = traffic.points();
        JsonArray points = new JsonArray();
        all.subList(Math.max(0, all.size() - most), all.size())
                .forEach(point -> points.add(new JsonArray()
                        .add(point.timeMs())
                        .add(Math.round(point.bytesIn()))
                        .add(Math.round(point.bytesOut()))
                        .add(Math.round(point.requests()))
                        .add(point.connections())));
        JsonObject json = new JsonObject()
                .put("node", nodeId)
                .put("intervalMs", Traffic.INTERVAL_MS)
                .put("points", points);
        JsonArray crossRack = new JsonArray();
        traffic.crossRack()
                .forEach(it -> crossRack.add(JsonObject.of(
                        "cause", it.cause(), "bytes", it.bytes(), "bytesPerSecond", Math.round(it.bytesPerSecond()))));
        if (!crossRack.isEmpty()) {
            json.put("crossRack", crossRack);
        }
        traffic.overload()
                .ifPresent(it -> json.put("overload", JsonObject.of("cause", it.cause(), "reason", it.reason())));
        return Future.succeededFuture(json);
    }

    private static void requireDescribe(AdminCall ask) {
        if (!ask.visitor().seesCluster()) {
            throw new AdminException(Errors.CLUSTER_AUTHORIZATION_FAILED, null);
        }
    }
}
