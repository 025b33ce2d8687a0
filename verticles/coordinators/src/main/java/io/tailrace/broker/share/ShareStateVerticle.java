// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.Call;
import io.tailrace.broker.bus.Call.Replies;
import io.tailrace.broker.coordinator.CoordinatorHost;
import io.tailrace.broker.coordinator.HostedCoordinator;
import io.tailrace.broker.nodes.StateMemory;
import io.tailrace.cluster.bus.ShareStateCall;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.share.ShareStateAnswer;
import io.tailrace.cluster.share.ShareStateMachine;
import io.tailrace.cluster.share.ShareStateRecords;
import io.tailrace.cluster.share.ShareStateRequest;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.eventbus.MessageConsumer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.Nullable;

/** The coordinators of this node that keep the state of share groups, on an event loop: the partitions of {@code __share_group_state} that it leads. */
public final class ShareStateVerticle extends VerticleBase {

    private static final HostedCoordinator.Asker<ShareStateAnswer> NOBODY =
            new HostedCoordinator.Asker<>(answer -> {}, error -> {});

    private final Bus bus;
    private final MetadataView metadata;
    private final Function<ClusterImage, ConfigLayers> layers;
    private final int nodeId;
    private final Replies replies = new Replies();

    /** Topics that were deleted while the coordinator of a partition was not active. */
    private final Map<Integer, Set<Uuid>> topicsToDrop = new HashMap<>();

    private @Nullable MessageConsumer<Call<ShareStateCall>> consumer;
    private CoordinatorHost<ShareStateRequest, ShareStateAnswer, Void> host;
    private ClusterImage seen = ClusterImage.empty("");

    @SuppressWarnings("NullAway.Init") // the fields of a verticle are set by start
    public ShareStateVerticle(Bus bus, MetadataView metadata, Function<ClusterImage, ConfigLayers> layers, int nodeId) {
        this.bus = bus;
        this.metadata = metadata;
        this.layers = layers;
        this.nodeId = nodeId;
    }

    @Override
    public Future<?> start() {
        host = new CoordinatorHost<>(
                new CoordinatorHost.Node(nodeId, context, bus, metadata, layers),
                new CoordinatorHost.Kind<>(
                        Topic.SHARE_GROUP_STATE_TOPIC_NAME,
                        StateMemory.Kind.SHARE_PARTITIONS,
                        partition -> true,
                        ShareStateRecords.codec(),
                        ShareStateMachine::new),
                this::tellDroppedTopics,
                replies::flush);
        consumer = bus.serveShareStates(this::take);
        host.start(this::dropDeletedTopics);
        return consumer.completion();
    }

    private void take(Call<ShareStateCall> call) {
        host.request(
                call.request().partition(),
                call.request().request(),
                new HostedCoordinator.Asker<>(
                        answer -> replies.reply(call, answer),
                        error -> replies.reply(call, ShareStateAnswer.refused(error))));
    }

    /** Drops the state of groups in deleted topics. */
    private void dropDeletedTopics(ClusterImage image) {
        topicsToDrop.keySet().removeIf(partition -> !host.hosts(partition));
        Set<Uuid> deleted = image.topicsDeletedSince(seen).keySet();
        seen = image;
        if (!deleted.isEmpty()) {
            host.all().forEach(coordinator -> {
                topicsToDrop
                        .computeIfAbsent(coordinator.partition().partition(), first -> new HashSet<>())
                        .addAll(deleted);
                tellDroppedTopics(coordinator);
            });
        }
    }

    private void tellDroppedTopics(HostedCoordinator<ShareStateRequest, ShareStateAnswer, Void> coordinator) {
        if (coordinator.isActive()) {
            Set<Uuid> topics = topicsToDrop.remove(coordinator.partition().partition());
            if (topics != null) {
                coordinator.request(new ShareStateRequest.DropTopics(Set.copyOf(topics)), NOBODY);
            }
        }
    }

    /** Sends the clients of waiting requests to the next coordinator. */
    @Override
    public Future<?> stop() {
        Future<?> silent = consumer == null ? Future.succeededFuture() : consumer.unregister();
        return silent.andThen(unregistered -> host.close());
    }
}
