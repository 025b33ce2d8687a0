// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.coordinator;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.nodes.StateMemory;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.TopicConfigs;
import io.tailrace.cluster.coordinator.CoordinatorRecordCodec;
import io.tailrace.cluster.coordinator.CoordinatorState;
import io.tailrace.cluster.coordinator.PartitionCoordinator;
import io.tailrace.cluster.coordinator.UndoJournal;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.vertx.core.Context;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The coordinators of one topic on this node, or a shard's share of them. It follows the cluster image: a partition is loaded when this node becomes its
 * leader, dropped when it is not.
 *
 * <p>A host owns no file. It writes and reads through the log shard of the partition, over the bus.
 *
 * @param <Q> requests
 * @param <A> answers
 * @param <F> follow-ups
 */
public final class CoordinatorHost<Q, A, F> {

    /**
     * One kind of coordinators.
     *
     * @param share the partitions that are hosted here if this node leads them
     * @param states makes the state of a partition
     */
    public record Kind<Q, A, F>(
            String topic,
            StateMemory.Kind memory,
            IntPredicate share,
            CoordinatorRecordCodec codec,
            Function<UndoJournal, ? extends CoordinatorState<Q, A, F>> states) {}

    /**
     * The node around a host.
     *
     * @param layers what topics inherit from this node
     */
    public record Node(
            int id, Context context, Bus bus, MetadataView metadata, Function<ClusterImage, ConfigLayers> layers) {}

    private final Node node;
    private final Kind<Q, A, F> kind;
    private final HostedCoordinator.Surroundings surroundings;
    private final Consumer<HostedCoordinator<Q, A, F>> onActive;
    private final Map<Integer, HostedCoordinator<Q, A, F>> hosted = new HashMap<>();
    private boolean imageScheduled;
    private volatile boolean closed;

    /**
     * @param onActive called with a coordinator when it has read its partition and is ready
     * @param flush called when requests may have been answered
     */
    public CoordinatorHost(
            Node node, Kind<Q, A, F> kind, Consumer<HostedCoordinator<Q, A, F>> onActive, Runnable flush) {
        this.node = node;
        this.kind = kind;
        this.onActive = onActive;
        StateAdmission admission =
                new StateAdmission(StateMemory.of(node.context().owner(), kind.memory()));
        this.surroundings = new HostedCoordinator.Surroundings(
                node.context().owner(), node.context(), node.bus(), kind.codec(), admission, flush);
    }

    /** Follows the cluster image from now on; {@code onImage} is called after each that this host has followed. */
    public void start(Consumer<ClusterImage> onImage) {
        node.metadata().onChange(image -> {
            if (!closed) {
                node.context().runOnContext(applied -> scheduleImage(onImage));
            }
        });
        follow(onImage);
    }

    /** Many images in a row are looked at once. */
    private void scheduleImage(Consumer<ClusterImage> onImage) {
        if (!imageScheduled && !closed) {
            imageScheduled = true;
            node.context().runOnContext(scheduled -> follow(onImage));
        }
    }

    private void follow(Consumer<ClusterImage> onImage) {
        imageScheduled = false;
        if (closed) {
            return;
        }
        ClusterImage image = node.metadata().image();
        Set<Integer> gone = new HashSet<>(hosted.keySet());
        image.topic(kind.topic()).ifPresent(topic -> {
            surroundings.admission().follow(topic, node.id());
            int maxMessageBytes = TopicConfigs.logConfig(node.layers().apply(image), topic.configs())
                    .records()
                    .maxBatchBytes();
            for (PartitionImage partition : topic.partitions()) {
                if (kind.share().test(partition.index())) {
                    onPartition(PartitionKey.of(topic, partition.index()), partition);
                    gone.remove(partition.index());
                }
            }
            hosted.values().forEach(coordinator -> coordinator.setMaxMessageBytes(maxMessageBytes));
        });
        gone.forEach(this::drop);
        onImage.accept(image);
    }

    private void onPartition(PartitionKey key, PartitionImage partition) {
        HostedCoordinator<Q, A, F> current = hosted.get(partition.index());
        if (current != null && !current.partition().equals(key)) {
            drop(partition.index());
            current = null;
        }
        if (partition.leader() == node.id()) {
            if (current == null) {
                current = new HostedCoordinator<>(surroundings, key, machine(), onActive);
                hosted.put(partition.index(), current);
            }
            current.elected(partition.leaderEpoch());
        } else if (current != null) {
            current.resigned(partition.leaderEpoch());
        }
    }

    private PartitionCoordinator<Q, A, F> machine() {
        return new PartitionCoordinator<>(PartitionCoordinator.Limits.DEFAULT, kind.codec(), kind.states());
    }

    private void drop(int partition) {
        HostedCoordinator<Q, A, F> coordinator = hosted.remove(partition);
        if (coordinator != null) {
            coordinator.close();
        }
    }

    /** Asks the coordinator of a partition. The asker is refused with NOT_COORDINATOR if it is not hosted here. */
    public void request(int partition, Q request, HostedCoordinator.Asker<A> asker) {
        @Nullable HostedCoordinator<Q, A, F> coordinator = hosted.get(partition);
        if (coordinator == null) {
            asker.refused().accept(Errors.NOT_COORDINATOR);
            surroundings.flush().run();
        } else {
            coordinator.request(request, asker);
        }
    }

    /** Whether the coordinator of a partition is here. */
    public boolean hosts(int partition) {
        return hosted.containsKey(partition);
    }

    /** All that are hosted here. */
    public Collection<HostedCoordinator<Q, A, F>> all() {
        return Collections.unmodifiableCollection(hosted.values());
    }

    /** Sends the clients of waiting requests to the next coordinator. */
    public void close() {
        closed = true;
        Set.copyOf(hosted.keySet()).forEach(this::drop);
    }
}
