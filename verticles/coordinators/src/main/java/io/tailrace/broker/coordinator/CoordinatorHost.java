// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.coordinator;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.Gates;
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
import io.tailrace.cluster.metadata.TopicImage;
import io.vertx.core.Context;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Hosts the coordinators of one topic on this node, or one shard of them. It loads a partition when this node becomes
 * its leader, and unloads it when the node resigns.
 *
 * <p>A host owns no file. It reads and writes through the partition's log shard, over the bus.
 *
 * @param <Q> the type of requests
 * @param <A> the type of responses
 * @param <F> the type of follow-ups
 */
public final class CoordinatorHost<Q, A, F> {

    /**
     * Describes one kind of coordinator.
     *
     * @param share selects the partitions that this host runs if the node leads them
     * @param states creates the state of a partition
     */
    public record Kind<Q, A, F>(
            String topic,
            StateMemory.Kind memory,
            IntPredicate share,
            CoordinatorRecordCodec codec,
            Function<UndoJournal, ? extends CoordinatorState<Q, A, F>> states) {}

    /**
     * The node's services that a host needs.
     *
     * @param layers returns the node's defaults for topic settings
     */
    public record Node(
            int id, Context context, Bus bus, MetadataView metadata, Function<ClusterImage, ConfigLayers> layers) {}

    private final Node node;
    private final Kind<Q, A, F> kind;
    private final HostedCoordinator.Dependencies dependencies;
    private final Consumer<HostedCoordinator<Q, A, F>> onActive;
    private final Map<Integer, HostedCoordinator<Q, A, F>> hosted = new HashMap<>();

    /** The settings of the brokers and the topic from which {@link #maxMessageBytes} was parsed. */
    private List<Map<String, ?>> parsedConfigs = List.of();

    private int maxMessageBytes;
    private boolean imageScheduled;
    private volatile boolean closed;

    /**
     * @param onActive called when a coordinator has loaded its partition
     * @param flush sends the replies that have been collected
     */
    public CoordinatorHost(
            Node node, Kind<Q, A, F> kind, Consumer<HostedCoordinator<Q, A, F>> onActive, Runnable flush) {
        this.node = node;
        this.kind = kind;
        this.onActive = onActive;
        StateAdmission admission =
                new StateAdmission(StateMemory.of(node.context().owner(), kind.memory()));
        this.dependencies = new HostedCoordinator.Dependencies(
                node.context().owner(),
                node.context(),
                node.bus(),
                new Gates(node.bus(), node.metadata()),
                kind.codec(),
                admission,
                flush);
    }

    /** Starts to follow the cluster image. Calls {@code onImage} after applying each one. */
    public void start(Consumer<ClusterImage> onImage) {
        node.metadata().onChange(image -> {
            if (!closed) {
                node.context().runOnContext(applied -> scheduleImage(onImage));
            }
        });
        follow(onImage);
    }

    /** Coalesces a burst of images into one update. */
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
            dependencies.admission().follow(topic, node.id());
            updateMaxMessageBytes(image, topic);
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

    /** Parses the topic's configuration only if it has changed, because parsing dominates a metadata update. */
    private void updateMaxMessageBytes(ClusterImage image, TopicImage topic) {
        List<Map<String, ?>> configs = List.of(image.brokerConfigs(), topic.configs());
        if (!configs.equals(parsedConfigs)) {
            maxMessageBytes = TopicConfigs.logConfig(node.layers().apply(image), topic.configs())
                    .records()
                    .maxBatchBytes();
            parsedConfigs = configs;
        }
    }

    private void onPartition(PartitionKey key, PartitionImage partition) {
        HostedCoordinator<Q, A, F> current = hosted.get(partition.index());
        if (current != null && !current.partition().equals(key)) {
            drop(partition.index());
            current = null;
        }
        if (partition.leader() == node.id()) {
            if (current == null) {
                current = new HostedCoordinator<>(dependencies, key, machine(), onActive);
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

    /** Sends a request to a partition's coordinator. Rejects it with NOT_COORDINATOR if that is not hosted here. */
    public void request(int partition, Q request, HostedCoordinator.Callbacks<A> callbacks) {
        @Nullable HostedCoordinator<Q, A, F> coordinator = hosted.get(partition);
        if (coordinator == null) {
            callbacks.refused().accept(Errors.NOT_COORDINATOR);
            dependencies.flush().run();
        } else {
            coordinator.serve(request, callbacks);
        }
    }

    /** Returns true if the partition's coordinator is hosted here. */
    public boolean hosts(int partition) {
        return hosted.containsKey(partition);
    }

    /** Returns the hosted coordinators, including the inactive ones. */
    public Collection<HostedCoordinator<Q, A, F>> all() {
        return Collections.unmodifiableCollection(hosted.values());
    }

    /** Rejects the waiting requests with NOT_COORDINATOR, so that their clients find the next coordinator. */
    public void close() {
        closed = true;
        Set.copyOf(hosted.keySet()).forEach(this::drop);
    }
}
