// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.group;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.BusException;
import io.tailrace.broker.bus.Gates;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.cluster.bus.GroupCall;
import io.tailrace.cluster.bus.GroupReply;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.KafkaRequest;
import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends requests from the handlers to the group coordinators of this node. Thread-safe; futures never fail, and
 * complete on the caller's context.
 */
public final class GroupCoordinators {

    private static final Future<GroupReply> NOT_HERE =
            Future.succeededFuture(new GroupReply.Refused(Errors.NOT_COORDINATOR));

    private final Bus bus;
    private final MetadataView metadata;
    private final int nodeId;

    public GroupCoordinators(Bus bus, MetadataView metadata, int nodeId) {
        this.bus = bus;
        this.metadata = metadata;
        this.nodeId = nodeId;
    }

    /** Returns the partition of a group, as Kafka computes it. */
    public static int partitionOf(String groupId, int partitionCount) {
        return (groupId.hashCode() & Integer.MAX_VALUE) % partitionCount;
    }

    /**
     * Passes a Kafka request to the group's coordinator.
     *
     * @param mayDescribe tests whether the client may describe a topic; needed for subscriptions by regular expression
     */
    public Future<GroupReply> ask(
            RequestContext context, String groupId, ApiMessage request, Predicate<String> mayDescribe) {
        String uniqueText =
                request instanceof JoinGroupRequestData ? UUID.randomUUID().toString() : "";
        KafkaRequest.Client client = new KafkaRequest.Client(
                context.clientId(),
                context.remote().getAddress().toString(),
                context.apiVersion(),
                uniqueText,
                mayDescribe);
        return ask(new KafkaRequest(groupId, request, client));
    }

    /** Passes a Kafka request that has no subscription by regular expression to the group's coordinator. */
    public Future<GroupReply> ask(RequestContext context, String groupId, ApiMessage request) {
        return ask(context, groupId, request, topic -> false);
    }

    /** Sends a request to the coordinator of its group. */
    public Future<GroupReply> ask(GroupRequest request) {
        Optional<TopicImage> topic = metadata.image().topic(Topic.GROUP_METADATA_TOPIC_NAME);
        if (topic.isEmpty() || topic.get().partitions().isEmpty()) {
            return NOT_HERE;
        }
        List<PartitionImage> partitions = topic.get().partitions();
        int partition = partitionOf(request.groupId(), partitions.size());
        return partitions.get(partition).leader() == nodeId ? ask(partition, request) : NOT_HERE;
    }

    /** Runs a step that precedes a request to a group's coordinator; see {@link Gates#whileLeading}. */
    public Future<Errors> whileCoordinating(String groupId, Supplier<Future<Errors>> step) {
        return new Gates(bus, metadata)
                .whileLeading(partitionOf(groupId).stream().toList(), step, Errors.NOT_COORDINATOR);
    }

    /** Returns true if the id is this node's. */
    public boolean isHere(int node) {
        return node == nodeId;
    }

    /**
     * Returns true if this node cannot serve the group yet, because the group's coordinator partition is loading or
     * about to load. Never fails.
     */
    public Future<Boolean> isLoading(String groupId) {
        return ask(new OffsetRequest.Fetch(groupId, null, -1, false, List.of()))
                .map(reply -> reply instanceof GroupReply.Refused refused
                        && (refused.error() == Errors.COORDINATOR_LOAD_IN_PROGRESS
                                || refused.error() == Errors.NOT_COORDINATOR));
    }

    /** Returns the group's partition of {@code __consumer_offsets}, or empty if that topic does not exist yet. */
    public Optional<TopicPartition> partitionOf(String groupId) {
        return metadata.image()
                .topic(Topic.GROUP_METADATA_TOPIC_NAME)
                .map(topic -> new TopicPartition(
                        topic.name(), partitionOf(groupId, topic.partitions().size())));
    }

    /** Ends a transaction in a partition of {@code __consumer_offsets}. */
    public Future<Errors> end(int partition, OffsetRequest.EndTransaction ended) {
        return ask(partition, ended)
                .map(reply -> reply.map(OffsetRequest.Ended.class, done -> Errors.NONE, refused -> refused));
    }

    /** Sends a request to every coordinator of this node, and returns the replies in partition order. */
    public Future<List<GroupReply>> askAll(GroupRequest request) {
        return Future.all(ledPartitions().stream()
                        .map(partition -> ask(partition, request).map(reply -> unlessInDoubt(partition, reply)))
                        .toList())
                .map(all -> all.list());
    }

    /** Callers skip a coordinator that has moved. One without a proof may have no successor that lists its groups. */
    private GroupReply unlessInDoubt(int partition, GroupReply reply) {
        return reply.equals(NOT_HERE.result())
                        && metadata.standing().hasLostLease()
                        && ledPartitions().contains(partition)
                ? new GroupReply.Refused(Errors.COORDINATOR_NOT_AVAILABLE)
                : reply;
    }

    /** Returns the partitions of {@code __consumer_offsets} that this node leads, in order. */
    List<Integer> ledPartitions() {
        return metadata.image().topic(Topic.GROUP_METADATA_TOPIC_NAME).stream()
                .flatMap(topic -> topic.partitions().stream())
                .filter(partition -> partition.leader() == nodeId)
                .map(PartitionImage::index)
                .toList();
    }

    /** Returns the shard of a partition's coordinator. */
    static int shardOf(int partition, int shardCount) {
        return partition % shardCount;
    }

    Future<GroupReply> ask(int partition, GroupRequest request) {
        return bus.askGroup(shardOf(partition, bus.shardCount()), new GroupCall(partition, request))
                .otherwise(lost -> new GroupReply.Refused(
                        lost instanceof BusException ? Errors.NOT_COORDINATOR : Errors.UNKNOWN_SERVER_ERROR));
    }
}
