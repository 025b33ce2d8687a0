// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.ShardSplit;
import io.tailrace.cluster.bus.AlignMirrored;
import io.tailrace.cluster.bus.AlignMirrored.BatchIdentity;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.epoch.EpochEnd;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The state of copying one partition, valid for one local leader epoch. Fetching starts once {@link RecordCopier} has
 * looked up the partition's leader at the source and the end of the local log.
 */
final class CopiedPartition {
    final TopicImage topic;
    final PartitionKey key;

    /** The leader epoch in this cluster. The shard rejects appends from another epoch, in which the log may have been truncated. */
    final int leaderEpoch;

    /**
     * True if the partition's leader at the source and the end of the local log are known, so that it can be fetched.
     */
    boolean isLocated;

    /** True while a fetch for this partition is in flight. */
    boolean isFetchInFlight;

    Uuid sourceId = Uuid.ZERO_UUID;
    MirrorSide.Leader sourceLeader = new MirrorSide.Leader(-1, -1);
    long sourceEnd = -1;

    long startOffset = -1;
    long endOffset = -1;
    int lastEpoch = -1;

    /** The source's log start offset, if the source has deleted the records that this copy needs next; else -1. */
    long skipTo = -1;

    /**
     * Whether fetches send the log's last epoch, with which the source detects divergence. False after an out-of-range
     * fetch, because the source may have deleted that epoch's records.
     */
    boolean comparesEpoch = true;

    boolean isOutOfRange;

    /** The epoch and offset to which the local log must be truncated before the next fetch, or null. */
    @Nullable
    EpochEnd diverging;

    /**
     * The number of the last fetch that returned records for this partition. Requests list recently served partitions
     * last, so that none starves.
     */
    long lastServedRound;

    /**
     * The last time at which the local log was known to be empty or caught up. Any tombstone that it still needs from
     * the source was written after this time.
     */
    long completeAtMs;

    /**
     * The local log's last batch, until a fetch has confirmed that the source has the same batch. No records are
     * appended before that.
     */
    @Nullable
    BatchIdentity unverifiedBatch;

    /** True if the fetch in flight asks for {@link #unverifiedBatch}. */
    boolean isVerifying;

    /** The reason of the last failure; empty while copying works. */
    private String failure = "";

    /** The reason for which copying is halted according to the cluster metadata, or null. */
    private @Nullable Halt storedHalt;

    /** The source's end offset as stored in the cluster metadata, or -1. */
    private long storedSourceEnd = -1;

    /** A reason to halt copying that this node has detected, and that is not stored in the cluster metadata yet. */
    private @Nullable Halt foundHalt;

    /** True once the truncation has finished, so that {@link Halt#TRUNCATING} can be removed from the metadata. */
    private boolean isTruncated;

    private long failingSinceMs;

    CopiedPartition(TopicImage topic, int index, int leaderEpoch, long completeAtMs) {
        this.completeAtMs = completeAtMs;
        this.topic = topic;
        this.key = PartitionKey.of(topic, index);
        this.leaderEpoch = leaderEpoch;
    }

    /** Returns the state for a new leader epoch of this node. */
    CopiedPartition inEpoch(int epoch) {
        CopiedPartition next = new CopiedPartition(topic, key.partition(), epoch, completeAtMs);
        next.foundHalt = foundHalt;
        return next;
    }

    long fetchOffset() {
        return Math.max(endOffset, skipTo);
    }

    /**
     * Returns the offset for the next fetch: normally the local log's end, or its last offset if the last batch must
     * still be compared with the source's. That comparison is skipped if the source's log seems shorter, so that the
     * fetch reveals the lost records.
     */
    long beginFetch() {
        isVerifying = unverifiedBatch != null && (sourceEnd < 0 || sourceEnd >= endOffset);
        return isVerifying ? endOffset - 1 : fetchOffset();
    }

    /** Returns true if the log is empty, or is about to be emptied. */
    boolean isEmpty() {
        return endOffset <= startOffset || skipTo > endOffset;
    }

    long lag() {
        return endOffset < 0 ? 0 : Math.max(0, sourceEnd - fetchOffset());
    }

    void fail(String reason) {
        failingSinceMs = failure.isEmpty() ? SteadyClock.nowMs() : failingSinceMs;
        failure = reason;
        isLocated = false;
    }

    /** Records a successful fetch that was sent at {@code sentAtMs}. */
    void onFetchSucceeded(long sentAtMs) {
        failure = "";
        completeAtMs = lag() == 0 ? sentAtMs : completeAtMs;
        isTruncated = storedHalt == Halt.TRUNCATING;
    }

    boolean hasFailedFor(long ms) {
        return isHalted() || (!failure.isEmpty() && SteadyClock.nowMs() - failingSinceMs >= ms);
    }

    /** Returns why the partition cannot be copied, or an empty string while copying works. */
    String problem() {
        Halt halt = halt();
        return halt == null ? failure : halt.message();
    }

    void halt(Halt reason) {
        foundHalt = reason;
        isLocated = false;
    }

    private @Nullable Halt halt() {
        return foundHalt != null || storedHalt == Halt.TRUNCATING ? foundHalt : storedHalt;
    }

    boolean isHalted() {
        return halt() != null;
    }

    /** Updates the stored halt reason and source end offset from new cluster metadata. */
    void onMarks(MirrorMarks marks) {
        Halt stored = marks.halt(key.topicId(), key.partition());
        storedSourceEnd = marks.sourceEnd(key.topicId(), key.partition());
        storedHalt = stored;
        foundHalt = foundHalt == stored ? null : foundHalt;
        isTruncated &= stored == Halt.TRUNCATING;
        isLocated &= !isHalted();
    }

    /**
     * Returns the halt reason to write to the cluster metadata: a {@link Halt}'s name, or {@link MirrorMarks#NONE} to
     * remove it. Returns null if the metadata is up to date.
     */
    @Nullable
    String markToStore() {
        if (foundHalt != null) {
            return foundHalt.name();
        }
        return isTruncated ? MirrorMarks.NONE : null;
    }

    /**
     * Returns true if the local log is behind the source, and the metadata does not show that yet. The stored source
     * end offset is renewed only after the local log has reached it.
     */
    boolean hasUnstoredLag() {
        return storedHalt == null && foundHalt == null && lag() > 0 && storedSourceEnd <= endOffset;
    }

    /**
     * Handles a source log that diverges from the local log at {@code point}. Copying halts until the operator allows
     * truncation, because the local log may hold the only copy of the records.
     */
    void onDivergence(EpochEnd point) {
        if (endOffset <= startOffset || (storedHalt == Halt.TRUNCATING && !isTruncated)) {
            diverging = point;
            fail(Halt.TRUNCATING.message());
        } else {
            halt(Halt.SOURCE_LOST_RECORDS);
        }
    }

    /**
     * Records the partition's leader at the source. The local log's offsets must be read again before the next fetch.
     */
    void onLeaderFound(Uuid topicId, MirrorSide.Leader leader) {
        sourceId = topicId;
        sourceLeader = leader;
        endOffset = -1;
        skipTo = -1;
    }

    /**
     * Handles an out-of-range fetch, given the source's start and end offsets: skips records that the source has
     * deleted, or treats a shorter source log as diverged.
     */
    void onSourceRange(long start, long end) {
        isOutOfRange = false;
        comparesEpoch = false;
        if (endOffset <= start) {
            unverifiedBatch = null;
            skipTo = start;
        } else if (endOffset > end) {
            onDivergence(new EpochEnd(-1, end > startOffset ? end : start));
        }
    }

    boolean isFetchable() {
        return endOffset >= 0
                && !isHalted()
                && !isOutOfRange
                && diverging == null
                && leaderEpoch > sourceLeader.epoch();
    }

    /** Records the local log's offsets and last epoch from the shard's response. */
    void onAligned(AlignMirrored.Result log) {
        if (log.error() == Errors.NONE) {
            startOffset = log.startOffset();
            endOffset = log.endOffset();
            lastEpoch = log.lastEpoch();
            unverifiedBatch = log.lastBatch();
        } else {
            failLocally(log.error());
        }
    }

    void failLocally(Errors error) {
        fail("This cluster cannot write: " + error.message());
    }

    /**
     * Asks the shards to truncate diverged logs and to advance their start offsets, and reads back each log's offsets.
     * The future never fails.
     */
    static Future<?> align(
            Bus bus, Collection<CopiedPartition> partitions, ToLongFunction<CopiedPartition> sourceStart) {
        ShardSplit<AlignMirrored.Part, CopiedPartition> split = new ShardSplit<>(bus);
        for (CopiedPartition it : partitions) {
            split.add(
                    it.key,
                    new AlignMirrored.Part(it.key, it.leaderEpoch, sourceStart.applyAsLong(it), it.diverging),
                    it);
            it.diverging = null; // if the truncation fails, the next fetch detects the divergence again
        }
        return split.ask(
                AlignMirrored::new,
                AlignMirrored.Reply::results,
                CopiedPartition::onAligned,
                CopiedPartition::failLocally);
    }
}
