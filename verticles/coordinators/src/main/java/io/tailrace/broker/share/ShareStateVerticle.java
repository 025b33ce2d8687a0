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

/**
 * Runs the share coordinators of this node on an event loop: one for each partition of {@code __share_group_state} that
 * it leads.
 */
public final class ShareStateVerticle extends VerticleBase {

    private static final HostedCoordinator.Callbacks<ShareStateAnswer> IGNORED =
            new HostedCoordinator.Callbacks<>(answer -> {}, error -> {});

    private final Bus bus;
    private final MetadataView metadata;
    private final Function<ClusterImage, ConfigLayers> layers;
    private final int nodeId;
    private final Replies replies = new Replies();

    /**
     * For each coordinator partition that is not loaded yet, the deleted topics whose state it must drop after loading.
     */
    private final Map<Integer, Set<Uuid>> topicsToDrop = new HashMap<>();

    private @Nullable MessageConsumer<Call<ShareStateCall>> consumer;
    private CoordinatorHost<ShareStateRequest, ShareStateAnswer, Void> host;
    private ClusterImage seen = ClusterImage.empty("");

    @SuppressWarnings("NullAway.Init") // start() initializes the other fields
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
                this::sendDroppedTopics,
                replies::flush);
        consumer = bus.serveShareStates(this::take);
        host.start(this::dropDeletedTopics);
        return consumer.completion();
    }

    private void take(Call<ShareStateCall> call) {
        host.request(
                call.request().partition(),
                call.request().request(),
                new HostedCoordinator.Callbacks<>(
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
                sendDroppedTopics(coordinator);
            });
        }
    }

    private void sendDroppedTopics(HostedCoordinator<ShareStateRequest, ShareStateAnswer, Void> coordinator) {
        if (coordinator.isActive()) {
            Set<Uuid> topics = topicsToDrop.remove(coordinator.partition().partition());
            if (topics != null) {
                coordinator.submit(new ShareStateRequest.DropTopics(Set.copyOf(topics)), IGNORED);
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
