// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.Authority;
import io.tailrace.cluster.bus.Authority.Proof;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.replication.Coverage;
import io.tailrace.cluster.replication.FollowerReplica;
import io.tailrace.cluster.replication.HighWatermark;
import io.tailrace.cluster.replication.LeaderReplica;
import io.tailrace.log.PartitionLog;
import io.tailrace.log.disk.StorageException;
import io.tailrace.protocol.view.ViewDefinition;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** One partition of a shard: its log, its leader and follower state machines, and its waiting reads. */
final class HostedPartition implements Coverage.Placement {

    private static final Read.Result NOT_ASKED = Read.Result.refused(Errors.NOT_LEADER_OR_FOLLOWER);

    private final PartitionKey key;
    private final PartitionLog log;
    private final LeaderReplica<LeaderHost.Ticket> leader;
    private final FollowerReplica follower;
    private final HighWatermark highWatermark;
    private final Coverage coverage;
    private final WaitList readers = new WaitList();
    private final ProducedBatches produced = new ProducedBatches();

    private final RecentWrites.Tail tail = new RecentWrites.Tail();

    /** The topic's metadata in the last image that this shard has applied. */
    private TopicImage topic;

    private @Nullable RemoteLog remote;

    private final boolean hasSchedules;
    private @Nullable ScheduledWrites scheduledWrites;

    /** The start of the leader's local log in its last response. Set only for a follower of a tiered partition. */
    private long leaderStartOffset;

    /**
     * The bytes appended since the partition was opened, and how many of them have been reported to waiting fetches as
     * readable.
     */
    private long appendedBytes;

    private long visibleBytes;

    /** The bytes replicated from the leader since this log's older pages were last evicted from the page cache. */
    private long copiedBytes;

    /** The last stable offset at the last call of {@link #stableOffsetMoved}. */
    private long stableOffset = -1;

    /** Maintained by {@link FollowedPartitions}. */
    private FollowerFetch fetch = FollowerFetch.NONE;

    /** True while batches fetched from the leader are appended in memory, but not yet written to the log file. */
    private boolean copying;

    private Corruption corruption;

    /** Null until the log is corrupt. */
    private @Nullable CorruptLogHold hold;

    private boolean hasNewLog;
    private boolean mirrored;
    private boolean hasStreams;
    private final boolean isView;
    private boolean wasInSync;

    private final int nodeId;

    /** The counters of client traffic. Null until there is any, because most partitions are idle. */
    private @Nullable ClientTraffic traffic;

    /** The high watermark last sent to each follower, by node id. Null unless consumers read from followers. */
    private @Nullable Map<Integer, Long> sentHighWatermark;

    /** True if the partition is already in the list of partitions that the shard will write and sync next. */
    private boolean touched;

    /**
     * The cached empty fetch result for readers that have reached the end of the log. It is rebuilt when one of its
     * offsets changes.
     */
    private Read.Result atEnd = NOT_ASKED;

    /**
     * @param replicaLagMaxMs {@code replica.lag.time.max.ms}
     * @param recopying true if the log replaces a corrupt one
     */
    HostedPartition(
            PartitionKey key, PartitionLog log, TopicImage topic, int nodeId, long replicaLagMaxMs, boolean recopying) {
        this.key = key;
        this.log = log;
        this.topic = topic;
        this.mirrored = ImportState.follows(topic);
        this.hasStreams = StreamTopics.isEnabled(topic.configs());
        this.isView = ViewDefinition.isView(topic.configs());
        this.hasSchedules = ScheduleTopics.isEnabled(topic.configs());
        this.nodeId = nodeId;
        this.corruption = recopying ? Corruption.RECOPYING : Corruption.NONE;
        // Only committed records are deleted, but removed segments may have held others.
        // The first call recovers the log.
        this.highWatermark = new HighWatermark(Math.min(log.logStartOffset(), log.orderedStartOffset()));
        this.highWatermark.advanceTo(log.committedOffset());
        this.leader = new LeaderReplica<>(nodeId, highWatermark, replicaLagMaxMs);
        ReplicaLog replicaLog = new ReplicaLog(log);
        this.follower = new FollowerReplica(replicaLog, highWatermark);
        this.coverage = new Coverage(nodeId, replicaLog, this, leader, follower);
    }

    Coverage coverage() {
        return coverage;
    }

    /** Returns the proof for this replica's role as a leader or follower, or null. */
    @Nullable
    Proof prove(Authority authority) {
        return leader.isLeading()
                ? authority.prove(key, leader.leaderEpoch(), leader.isResigning())
                : authority.proveFollower(key, follower.leaderEpoch(), coverage.nodeId());
    }

    ProducedBatches produced() {
        return produced;
    }

    /** Returns true if the high watermark has advanced since it was last sent to this follower. */
    boolean hasNewHighWatermarkFor(int followerId) {
        Map<Integer, Long> sent = sentHighWatermark;
        return sent == null || sent.getOrDefault(followerId, -1L) < leader.highWatermark();
    }

    /** Records that a response carries the high watermark to the follower. */
    void highWatermarkSent(int followerId) {
        Map<Integer, Long> sent = sentHighWatermark;
        if (sent == null) {
            sent = new HashMap<>(4);
            sentHighWatermark = sent;
        }
        sent.put(followerId, leader.highWatermark());
    }

    /** Marks the log as corrupt. */
    void foundCorrupt() {
        corruption = corruption.onFound();
    }

    /** Returns true if a read or the loading of the log has found corruption. */
    boolean isCorrupt() {
        // A tiered log is replaced only for a better one, and a leader's start shows whether there is one.
        return corruption.isFound()
                || log.isCorrupt()
                || (coverage.lacksRecords() && (remote == null || follower.leaderLogStart() >= 0));
    }

    /** Marks the log as corrupt, because segments are missing that end at this offset. */
    void foundHole(long endOffset) {
        coverage.foundHole(endOffset);
        foundCorrupt();
    }

    /** Call this just before this replica begins to lead. */
    void markLeading() {
        wasInSync = true;
        coverage.beginLeading();
    }

    /** Returns true if this follower's directory was removed, and the controller still counts on its records. */
    boolean isEligibleWithoutLog() {
        return hasNewLog
                && !wasInSync
                && follower.isFollowing()
                && image().elr().contains(nodeId);
    }

    /** Returns what delays the replacement of this log. Call it only if the log is corrupt. */
    CorruptLogHold hold() {
        if (hold == null) {
            hold = new CorruptLogHold(nodeId);
        }
        return hold;
    }

    /** Returns true if this node had no log of the partition when it was opened. */
    boolean hasNewLog() {
        return hasNewLog;
    }

    void markNewLog() {
        hasNewLog = true;
    }

    /**
     * Returns true if this log replaces a corrupt one, and is still being copied from the leader. That ends when the
     * replica rejoins the ISR.
     */
    boolean isRecopying() {
        if (image().isr().contains(nodeId)) {
            corruption = corruption.onInSync();
        }
        return corruption.isRecopying();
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
        mirrored = ImportState.follows(image);
        hasStreams = StreamTopics.isEnabled(image.configs());
        if (scheduledWrites != null && image().leader() != nodeId) {
            scheduledWrites = null;
        }
    }

    /** Returns true if this replica has led, or has been in a leader's ISR, since it was opened. */
    boolean wasInSync() {
        return wasInSync;
    }

    void markInSync() {
        wasInSync = true;
    }

    /** Returns true if the topic's keys are durable streams; see {@link StreamTopics}. */
    boolean hasStreams() {
        return hasStreams;
    }

    boolean isView() {
        return isView;
    }

    /** Returns null unless this is a partition of a scheduling topic. */
    @Nullable
    ScheduledWrites scheduledWrites() {
        if (hasSchedules && scheduledWrites == null) {
            scheduledWrites = new ScheduledWrites();
        }
        return scheduledWrites;
    }

    /** Returns true if the partition mirrors another cluster; see {@link MirroredLogs}. */
    @Override
    public boolean isMirrored() {
        return mirrored;
    }

    /** Returns the part of the partition that is in the remote store, or null. */
    @Override
    public @Nullable RemoteLog remote() {
        return remote;
    }

    void remote(@Nullable RemoteLog log) {
        remote = log;
    }

    long leaderStartOffset() {
        return leaderStartOffset;
    }

    void leaderStartOffset(long offset) {
        leaderStartOffset = offset;
    }

    /** Returns the log start offset that clients see. For a tiered partition, that is the start of the remote log. */
    long startOffset() {
        return coverage.startOffset(false);
    }

    /** Returns the log start offset in a successful response to this reader. */
    long startOffset(Read request) {
        return request.follower() == null ? startOffset() : coverage.deletedBelow();
    }

    /** Returns true if the topic is compacted. */
    boolean isCompacted() {
        return log.config().compaction().compacts();
    }

    /**
     * Raises the high watermark to an offset that is known to be committed, just before this replica becomes the
     * leader.
     */
    void committedTo(long offset) {
        highWatermark.advanceTo(offset);
    }

    @Override
    public PartitionImage image() {
        return topic.partitions().get(key.partition());
    }

    /**
     * Adds to the count of appended bytes, and marks the partition as needing a write and sync. Returns true if it was
     * not marked yet.
     */
    boolean touch(int bytes) {
        appendedBytes += bytes;
        boolean first = !touched;
        touched = true;
        return first;
    }

    /** Counts records that clients have produced. */
    void countProduced(long records, long bytes) {
        counted().countProduced(records, bytes);
    }

    /** Counts records that clients have fetched. */
    void countFetched(long records, long bytes) {
        counted().countFetched(records, bytes);
    }

    private ClientTraffic counted() {
        ClientTraffic known = traffic;
        if (known == null) {
            known = new ClientTraffic();
            traffic = known;
        }
        return known;
    }

    /** Returns the traffic of clients, or null if there was none. */
    @Nullable
    ClientTraffic traffic() {
        return traffic;
    }

    /** Restores the client traffic counters from the time before the partition was closed for being idle. */
    void traffic(@Nullable ClientTraffic before) {
        traffic = before;
    }

    /**
     * Returns true if the partition can be closed: its log is healthy and unloaded from memory, all its records are
     * committed, and no fetch waits for it.
     */
    boolean isUnused() {
        return !log.isInMemory()
                && readers.size() == 0
                && leader.highWatermark() == log.nextOffset()
                && log.isOnline()
                && !corruption.isFound();
    }

    FollowerFetch fetch() {
        return fetch;
    }

    void fetch(FollowerFetch now) {
        fetch = now;
    }

    void copied(int bytes) {
        copiedBytes += bytes;
    }

    /**
     * Returns the bytes replicated since the counter was last reset, and resets it. While they are fewer than
     * {@code minBytes}, returns 0 and keeps counting.
     */
    long takeCopiedBytes(long minBytes) {
        long taken = copiedBytes < minBytes ? 0 : copiedBytes;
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
     * Returns how many bytes have become readable for consumers, now that the high watermark has risen from
     * {@code before} to {@code now}. If it is still below the log end, the number is estimated from the offsets. It is
     * rounded up, so that no fetch waits too long for its {@code minBytes}.
     */
    long becameVisible(long before, long now) {
        log.onHighWatermark(now);
        long hidden = appendedBytes - visibleBytes;
        long end = log.logEndOffset();
        if (hidden == 0 && now > before) {
            // The records were written before the partition was opened.
            long offsets = Math.max(1, end - log.logStartOffset());
            return Math.max(1, (long) Math.ceil((double) log.sizeBytes() * (now - before) / offsets));
        }
        long bytes = now >= end
                ? hidden
                : Math.min(hidden, (long) Math.ceil((double) hidden * (now - before) / (end - before)));
        visibleBytes += bytes;
        return bytes;
    }

    /** Returns true if the last stable offset has changed since the last call. */
    boolean stableOffsetMoved() {
        if (!log.isOnline()) {
            return false;
        }
        long stable;
        try {
            stable = log.lastStableOffset(leader.highWatermark());
        } catch (StorageException e) {
            return false; // the next read reports that the log cannot be loaded
        }
        boolean moved = stable != stableOffset;
        stableOffset = stable;
        return moved;
    }

    /**
     * Returns a fetch result with the partition's current offsets and no records, for a reader that has reached the
     * end.
     */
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

    /** Asserts what holds between two tasks of the shard. Returns true, so that it can be called under {@code assert}. */
    boolean checkInvariants() {
        if (fetch instanceof FollowerFetch.None) {
            assert !follower.isFollowing() || !log.isOnline() : key + " follows a leader, but will never fetch";
        } else {
            assert follower.isFollowing() && !leader.isLeading() : key + " fetches, but is not a follower";
            assert follower.isAsking() == (fetch instanceof FollowerFetch.Sent)
                    : key + " is " + fetch + ", but the follower awaits " + follower.asked();
        }
        if (fetch instanceof FollowerFetch.Unsent it) {
            assert it.group().unsent().contains(this) : key + " is missing from the next fetch";
        }
        assert !copying || touched : key + " has fetched batches that no turn will write";
        assert visibleBytes <= appendedBytes : key + " has more readable bytes than were appended";
        return true;
    }
}
