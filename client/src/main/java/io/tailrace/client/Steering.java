// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.Uni;
import io.vertx.core.Future;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Controls one stream while it is open. Pass it to the stream, and keep a reference. Safe from any thread.
 *
 * <pre>{@code
 * Steering wheel = new Steering();
 * consumer.read("orders", Start.latest(), wheel).subscribe().with(this::show);
 * wheel.seek(new TopicPartition("orders", 0), Start.ago(Duration.ofMinutes(5))).subscribe().with(done -> {});
 * }</pre>
 *
 * <p>All methods fail with an {@link IllegalStateException} if no stream is open, or it does not have the partition.
 */
public final class Steering {

    /** What a stream lets others do, on the client's context. */
    interface Steered {

        Set<TopicPartition> partitions();

        void hold(TopicPartition partition, Object holder);

        void release(TopicPartition partition, Object holder);

        void seek(TopicPartition partition, long offset);

        /** By what the coordinator knows the stream. */
        default ConsumerGroupMetadata group() {
            throw new IllegalStateException("the stream has no group");
        }
    }

    private record Open(Bridge bridge, OffsetLookup offsets, Steered stream) {}

    private volatile @Nullable Open open;

    /** Partitions of which some records are still to be handed out that are not wanted any more. */
    private final Set<TopicPartition> stale = ConcurrentHashMap.newKeySet();

    /** Partitions that the stream has now. In a group they come and go. */
    public Uni<Set<TopicPartition>> partitions() {
        return go(it -> Future.succeededFuture(it.stream().partitions()));
    }

    /**
     * By what brokers know the stream in its group now, for {@link OpenTransaction#sendOffsets} and the producer of Kafka's own client. It changes when partitions move.
     */
    public Uni<ConsumerGroupMetadata> group() {
        return go(it -> Future.succeededFuture(it.stream().group()));
    }

    /** Fetches nothing more of the partition, and others go on. What is here already, some hundred KB at most, is still delivered. */
    public Uni<Void> pause(TopicPartition partition) {
        return at(partition, it -> {
            it.stream().hold(partition, this);
            return Future.succeededFuture();
        });
    }

    /** Goes on where it was paused. */
    public Uni<Void> resume(TopicPartition partition) {
        return at(partition, it -> {
            it.stream().release(partition, this);
            return Future.succeededFuture();
        });
    }

    /** Goes on from there. In a group, what was delivered of the partition before cannot be acknowledged any more. */
    public Uni<Void> seek(TopicPartition partition, Start start) {
        return at(partition, it -> it.offsets().find(partition, start).map(offset -> {
            stale.add(partition);
            it.stream().seek(partition, offset);
            return null;
        }));
    }

    /** As {@link #seek(TopicPartition, Start)}, to an offset. */
    public Uni<Void> seek(TopicPartition partition, long offset) {
        return seek(partition, Start.at(java.util.Map.of(partition, offset)));
    }

    private <T> Uni<T> at(TopicPartition partition, Function<Open, Future<T>> work) {
        return go(it -> it.stream().partitions().contains(partition)
                ? work.apply(it)
                : Future.failedFuture(new IllegalStateException("the stream does not have " + partition + " now")));
    }

    private <T> Uni<T> go(Function<Open, Future<T>> work) {
        return Uni.createFrom().deferred(() -> {
            Open now = open;
            return now == null
                    ? Uni.createFrom().failure(new IllegalStateException("no stream is open that this steers"))
                    : now.bridge().uni(() -> work.apply(now));
        });
    }

    // What streams do with it

    void begin(Bridge bridge, OffsetLookup offsets, Steered stream) {
        if (open != null) {
            throw new IllegalStateException("another open stream is steered by this");
        }
        open = new Open(bridge, offsets, stream);
    }

    void end() {
        open = null;
        stale.clear();
    }

    /** The next portion is wanted whole. The one before it has been delivered, or left out. */
    <T> Future<T> fresh(Supplier<Future<T>> next) {
        return next.get().onSuccess(portion -> stale.clear());
    }

    /** Whether a record that was handed out is still wanted. */
    boolean wants(TopicPartition partition) {
        return stale.isEmpty() || !stale.contains(partition);
    }
}
