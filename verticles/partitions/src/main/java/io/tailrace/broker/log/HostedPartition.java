// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.MirrorState;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.replication.FollowerReplica;
import io.tailrace.cluster.replication.HighWatermark;
import io.tailrace.cluster.replication.LeaderReplica;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.disk.StorageException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** One partition of a shard: its log, the machines that lead and follow it, the reads that wait at it. */
final class HostedPartition {

    private static final Read.Result NOT_ASKED = Read.Result.refused(Errors.NOT_LEADER_OR_FOLLOWER);

    private final PartitionKey key;
    private final PartitionLog log;
    private final LeaderReplica<LeaderHost.Ticket> leader;
    private final FollowerReplica follower;
    private final HighWatermark highWatermark;
    private final WaitList readers = new WaitList();

    private final RecentWrites.Tail tail = new RecentWrites.Tail();
    private final long firstNewProducerId;

    /** The image this partition was last brought in line with; compared by identity. */
    private TopicImage topic;

    private @Nullable RemoteLog remote;

    /** Bytes appended since the process started, and how many of them were announced to readers. */
    private long appendedBytes;

    private long visibleBytes;

    /** Bytes copied from leaders since {@link FollowerPages} last released pages. */
    private long copiedBytes;

    /** The last stable offset when {@link #stableOffsetMoved} was last asked. */
    private long stableOffset = -1;

    /** What is copied from the same leader; null while this is no copy. Kept by {@link FollowedPartitions}. */
    private @Nullable FollowedPartitions copies;

    /** Whether the leader has the position of this copy, and has not responded yet. */
    private boolean positionSent;

    /** Whether batches of the leader are staged; the machine gets an event when they are written. */
    private boolean copying;

    private boolean corrupt;

    private boolean mending;
    private boolean mirrored;
    private boolean wasInSync;

    private final int nodeId;

    /** Null while there was none: most partitions are quiet. */
    private @Nullable ClientTraffic traffic;

    /** By follower; null unless consumers read from followers. */
    private @Nullable Map<Integer, Long> sentHighWatermark;

    /** Whether this partition is on the list of those that the current turn touched. */
    private boolean touched;

    /** The answer for a reader at the end; the same one as long as no offset moves. */
    private Read.Result atEnd = NOT_ASKED;

    /**
     * @param replicaLagMaxMs {@code replica.lag.time.max.ms}
     * @param mending whether what was here was corrupt, and is copied anew
     * @param firstNewProducerId the lowest producer id that no node had been given then
     */
    HostedPartition(
            PartitionKey key,
            PartitionLog log,
            TopicImage topic,
            int nodeId,
            long replicaLagMaxMs,
            boolean mending,
            long firstNewProducerId) {
        this.firstNewProducerId = firstNewProducerId;
        this.key = key;
        this.log = log;
        this.topic = topic;
        this.mirrored = MirrorState.follows(topic);
        this.nodeId = nodeId;
        this.mending = mending;
        this.highWatermark = new HighWatermark(log.logStartOffset());
        this.leader = new LeaderReplica<>(nodeId, highWatermark, replicaLagMaxMs);
        this.follower = new FollowerReplica(new ReplicaLog(log), highWatermark);
    }

    /** Whether the follower does not know of the high watermark yet. */
    boolean isNewsTo(int followerId) {
        Map<Integer, Long> sent = sentHighWatermark;
        return sent == null || sent.getOrDefault(followerId, -1L) < leader.highWatermark();
    }

    /** The follower gets the high watermark with a response. */
    void highWatermarkSent(int followerId) {
        Map<Integer, Long> sent = sentHighWatermark;
        if (sent == null) {
            sent = new HashMap<>(4);
            sentHighWatermark = sent;
        }
        sent.put(followerId, leader.highWatermark());
    }

    /** Something in the log is corrupt. */
    void foundCorrupt() {
        corrupt = true;
    }

    /** Something in the log was found to be corrupt, while it was read or when it was loaded. */
    boolean isCorrupt() {
        return corrupt || log.isCorrupt();
    }

    /** Whether it is copied anew, since what was here was corrupt; until it is in sync. */
    boolean isMending() {
        mending &= !image().isr().contains(nodeId);
        return mending;
    }

    /** Producers with this id, or a greater one, got it after the partition was opened here. */
    long firstNewProducerId() {
        return firstNewProducerId;
    }

    PartitionKey key() {
        return key;
    }

    PartitionLog log() {
        return log;
    }

    LeaderReplica<LeaderHost.Ticket> leader() {
        return leader;
    }

    FollowerReplica follower() {
        return follower;
    }

    RecentWrites.Tail tail() {
        return tail;
    }

    WaitList readers() {
        return readers;
    }

    TopicImage topic() {
        return topic;
    }

    void topic(TopicImage image) {
        topic = image;
        mirrored = MirrorState.follows(image);
    }

    /** Returns true if this replica has led, or has been in a leader's ISR, since it was opened. */
    boolean wasInSync() {
        return wasInSync;
    }

    void markInSync() {
        wasInSync = true;
    }

    /** Whether it follows another cluster; see {@link MirroredLogs}. */
    boolean isMirrored() {
        return mirrored;
    }

    /** Returns the part of the partition that is in the remote store, or null. */
    @Nullable
    RemoteLog remote() {
        return remote;
    }

    void remote(@Nullable RemoteLog log) {
        remote = log;
    }

    /**
     * Returns the log start offset for clients. A leader's local log begins beyond the remote log only if the records
     * in between were deleted on purpose. A follower may just lack the newest metadata.
     */
    long startOffset() {
        RemoteLog known = remote;
        long localStart = log.logStartOffset();
        return known == null || (localStart > known.endOffset() && leader.isLeading())
                ? localStart
                : known.startOffset();
    }

    /** Followers copy only the local log. */
    long startOffset(Read request) {
        return request.follower() == null ? startOffset() : log.logStartOffset();
    }

    /** Raises the high watermark before an election. */
    void committedTo(long offset) {
        highWatermark.advanceTo(offset);
    }

    PartitionImage image() {
        return topic.partitions().get(key.partition());
    }

    /** Notes bytes given to the log; returns true for the first ones of a turn. */
    boolean touch(int bytes) {
        appendedBytes += bytes;
        boolean first = !touched;
        touched = true;
        return first;
    }

    /** Clients wrote this. */
    void wrote(long records, long bytes) {
        counted().wrote(records, bytes);
    }

    /** Clients were given this to read. */
    void gave(long records, long bytes) {
        counted().gave(records, bytes);
    }

    private ClientTraffic counted() {
        ClientTraffic known = traffic;
        if (known == null) {
            known = new ClientTraffic();
            traffic = known;
        }
        return known;
    }

    /** What clients wrote and read; null if they did not. */
    @Nullable
    ClientTraffic traffic() {
        return traffic;
    }

    /** Goes on with what was counted before the partition was closed. */
    void traffic(@Nullable ClientTraffic before) {
        traffic = before;
    }

    /** Whether its log has left the memory, and no request waits here. */
    boolean isUnused() {
        return !log.isInMemory()
                && readers.size() == 0
                && leader.highWatermark() == log.nextOffset()
                && log.isOnline()
                && !corrupt;
    }

    @Nullable
    FollowedPartitions copies() {
        return copies;
    }

    boolean isPositionSent() {
        return positionSent;
    }

    void copies(@Nullable FollowedPartitions now, boolean isPositionSent) {
        copies = now;
        positionSent = isPositionSent;
    }

    void copied(int bytes) {
        copiedBytes += bytes;
    }

    /** Returns the copied bytes and resets the counter, or returns 0 while there are fewer than {@code leastBytes}. */
    long takeCopiedBytes(long leastBytes) {
        long taken = copiedBytes < leastBytes ? 0 : copiedBytes;
        copiedBytes -= taken;
        return taken;
    }

    void copying(boolean now) {
        copying = now;
    }

    boolean isCopying() {
        return copying;
    }

    void untouch() {
        touched = false;
    }

    /**
     * The high watermark rose from {@code before} to {@code now}. Returns how many bytes became visible by that: an estimate by offsets where it is still
     * below the log's end. Rounded up, so that a reader never waits too long for it.
     */
    long becameVisible(long before, long now) {
        log.onHighWatermark(now);
        long hidden = appendedBytes - visibleBytes;
        long end = log.logEndOffset();
        long bytes = now >= end
                ? hidden
                : Math.min(hidden, (long) Math.ceil((double) hidden * (now - before) / (end - before)));
        visibleBytes += bytes;
        return bytes;
    }

    /** Whether committed readers can see more than at the last call. */
    boolean stableOffsetMoved() {
        if (!log.isOnline()) {
            return false;
        }
        long stable;
        try {
            stable = log.lastStableOffset(leader.highWatermark());
        } catch (StorageException e) {
            return false; // the log has to be loaded and cannot be: its next read reports that
        }
        boolean moved = stable != stableOffset;
        stableOffset = stable;
        return moved;
    }

    /** What a reader gets that has read all there is. */
    Read.Result atEnd(Read request) {
        boolean committed = request.isolation() == Isolation.READ_COMMITTED;
        long highWatermark = leader.highWatermark();
        long stable = log.lastStableOffset(highWatermark);
        long start = startOffset(request);
        if (atEnd.highWatermark() != highWatermark
                || atEnd.lastStableOffset() != stable
                || atEnd.logStartOffset() != start
                || (atEnd.aborted() != null) != committed) {
            atEnd = Read.Result.nothing(highWatermark, stable, start, committed);
        }
        return atEnd;
    }
}
