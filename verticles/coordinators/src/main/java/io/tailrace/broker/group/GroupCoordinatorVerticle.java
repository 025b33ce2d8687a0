// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.group;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.broker.coordinator.CoordinatorHost;
import io.tailrace.broker.coordinator.HostedCoordinator;
import io.tailrace.broker.nodes.StateMemory;
import io.tailrace.cluster.bus.GroupCall;
import io.tailrace.cluster.bus.GroupReply;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.coordinator.UndoJournal;
import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupFollowUp;
import io.tailrace.cluster.group.GroupMachine;
import io.tailrace.cluster.group.GroupRecordTypes;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.OffsetRequest;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/**
 * One shard of the group coordinator, on an event loop. It hosts its share of the {@code __consumer_offsets} partitions that this
 * node leads.
 */
public final class GroupCoordinatorVerticle extends VerticleBase {

    /** The dependencies of a group shard. {@code machines} creates the state of a partition. */
    public record Dependencies(
            Bus bus,
            MetadataView metadata,
            Function<ClusterImage, ConfigLayers> layers,
            int nodeId,
            Function<UndoJournal, GroupMachine> machines) {}

    private static final HostedCoordinator.Callbacks<GroupAnswer> IGNORED =
            new HostedCoordinator.Callbacks<>(answer -> {}, error -> {});

    private final int shard;
    private final Dependencies deps;
    private final Replies replies = new Replies();

    /** The topics that were deleted while a partition was not loaded: their names by id, for each partition. */
    private final Map<Integer, Map<Uuid, String>> topicsToDrop = new HashMap<>();

    private @Nullable MessageConsumer<Call<GroupCall>> consumer;
    private CoordinatorHost<GroupRequest, GroupAnswer, GroupFollowUp> host;
    private ClusterImage seen = ClusterImage.empty("");

    @SuppressWarnings("NullAway.Init") // start() initializes the other fields
    public GroupCoordinatorVerticle(int shard, Dependencies deps) {
        this.shard = shard;
        this.deps = deps;
    }

    @Override
    public Future<?> start() {
        int shards = deps.bus().shardCount();
        host = new CoordinatorHost<>(
                new CoordinatorHost.Node(deps.nodeId(), context, deps.bus(), deps.metadata(), deps.layers()),
                new CoordinatorHost.Kind<>(
                        Topic.GROUP_METADATA_TOPIC_NAME,
                        StateMemory.Kind.GROUPS,
                        partition -> GroupCoordinators.shardOf(partition, shards) == shard,
                        GroupRecordTypes.codec(),
                        deps.machines()),
                this::sendDroppedTopics,
                replies::flush);
        consumer = deps.bus().serveGroup(shard, this::take);
        host.start(this::dropDeletedTopics);
        return consumer.completion();
    }

    private void take(Call<GroupCall> call) {
        host.request(
                call.request().partition(),
                call.request().request(),
                new HostedCoordinator.Callbacks<>(
                        answer -> replies.reply(call, new GroupReply.Answered(answer)),
                        error -> replies.reply(call, new GroupReply.Refused(error))));
    }

    private void dropDeletedTopics(ClusterImage image) {
        topicsToDrop.keySet().removeIf(partition -> !host.hosts(partition));
        Map<Uuid, String> deleted = image.topicsDeletedSince(seen);
        seen = image;
        if (!deleted.isEmpty()) {
            host.all().forEach(coordinator -> {
                topicsToDrop
                        .computeIfAbsent(coordinator.partition().partition(), first -> new HashMap<>())
                        .putAll(deleted);
                sendDroppedTopics(coordinator);
            });
        }
    }

    /** Deletes the offsets of deleted topics. If the partition is not loaded, this is called again after loading. */
    private void sendDroppedTopics(HostedCoordinator<GroupRequest, GroupAnswer, GroupFollowUp> coordinator) {
        if (coordinator.isActive()) {
            Map<Uuid, String> names =
                    topicsToDrop.remove(coordinator.partition().partition());
            if (names != null) {
                coordinator.submit(new OffsetRequest.DropTopics(names), IGNORED);
            }
        }
    }

    /** Rejects the waiting requests with NOT_COORDINATOR, so that their clients find the next coordinator. */
    @Override
    public Future<?> stop() {
        Future<?> unregistration = consumer == null ? Future.succeededFuture() : consumer.unregister();
        return unregistration.andThen(unregistered -> host.close());
    }
}
