// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.LogPosition;
import io.tailrace.cluster.metadata.MetadataLog;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.MoveProgress;
import io.tailrace.cluster.metadata.codec.ImageSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/**
 * Publishes the newest metadata image to the node's threads. Only the controller's thread publishes; any thread may
 * read and listen.
 */
public final class MetadataPublisher implements MetadataView {

    private record Published(LogPosition position, ClusterImage image) {}

    private final List<Consumer<ClusterImage>> listeners = new CopyOnWriteArrayList<>();
    private final Map<Uuid, String> deletedAtStart = new ConcurrentHashMap<>();
    private volatile boolean isStarting = true;
    private volatile boolean isLossShared;
    private volatile Optional<MoveProgress> moves = Optional.empty();
    private volatile Supplier<List<Integer>> voters = List::of;
    private volatile Supplier<Lease> lease = () -> Lease.HELD;
    private volatile LongSupplier recentStallMs = () -> 0;
    private volatile IntConsumer failedRequests = nodeId -> {};
    private volatile Published newest = new Published(LogPosition.START, ClusterImage.empty(""));

    @Override
    public ClusterImage image() {
        return newest.image();
    }

    @Override
    public void onChange(Consumer<ClusterImage> listener) {
        listeners.add(listener);
    }

    @Override
    public Lease lease() {
        Lease own = lease.get();
        return own == Lease.LOST && isLossShared ? Lease.LOST_BY_MOST : own;
    }

    void lease(Supplier<Lease> source) {
        lease = source;
    }

    @Override
    public long recentStallMs() {
        return recentStallMs.getAsLong();
    }

    void recentStallMs(LongSupplier source) {
        recentStallMs = source;
    }

    void lossShared(boolean isShared) {
        isLossShared = isShared;
    }

    @Override
    public Optional<MoveProgress> moves() {
        return moves;
    }

    @Override
    public void requestFailed(int nodeId) {
        failedRequests.accept(nodeId);
    }

    void onRequestFailed(IntConsumer listener) {
        failedRequests = listener;
    }

    void moves(Optional<MoveProgress> progress) {
        moves = progress;
    }

    @Override
    public List<Integer> voters() {
        return voters.get();
    }

    void voters(Supplier<List<Integer>> source) {
        voters = source;
    }

    @Override
    public boolean wasDeletedAtStart(Uuid topicId, String name) {
        return name.equals(deletedAtStart.get(topicId));
    }

    /**
     * Marks the end of the node's start. From now on the shards see every image, so this class stops recording deleted
     * topics for them.
     */
    void started() {
        isStarting = false;
    }

    void publish(LogPosition position, ClusterImage image) {
        if (isStarting) {
            deletedAtStart.putAll(image.topicsDeletedSince(newest.image()));
        }
        newest = new Published(position, image);
        for (Consumer<ClusterImage> listener : listeners) {
            listener.accept(image);
        }
    }

    /** Encodes the newest image as a snapshot. Thread-safe; the time is proportional to the image's size. */
    MetadataLog.Snapshot snapshot() {
        Published now = newest;
        return new MetadataLog.Snapshot(now.position(), ImageSnapshot.encode(now.image()));
    }
}
