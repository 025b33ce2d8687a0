// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.ShardSplit;
import io.tailrace.cluster.bus.AlignMirrored;
import io.tailrace.cluster.bus.AlignMirrored.BatchIdentity;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.epoch.EpochEnd;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The copying state of one partition, in one leader epoch of this node. It is either fetched, or waits for {@link RecordCopier} to locate it. */
final class CopiedPartition {
    final TopicImage topic;
    final PartitionKey key;

    /** The leader epoch in this cluster. The shard rejects appends from another epoch, in which the log may have been truncated. */
    final int leaderEpoch;

    /** True if the source's leader and the log's position are known. */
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

    /** False while the source cannot compare the last epoch, as after it has deleted that epoch's records. */
    boolean comparesEpoch = true;

    boolean isOutOfRange;

    /** The point to which the log must be truncated before the next fetch. */
    @Nullable
    EpochEnd diverging;

    /** The round in which the partition last got records. Fetches list such partitions last, so that none starves. */
    long lastServedRound;

    /** When the log was last empty or had all of the source's records; earlier if that is not known. Tombstones that it needs are younger. */
    long completeAtMs;

    /** The log's last batch, until the source has returned the same one. No records are appended before that. */
    @Nullable
    BatchIdentity unverifiedBatch;

    /** True if the fetch in flight asks for {@link #unverifiedBatch}. */
    boolean isVerifying;

    /** The reason of the last failure; empty while copying works. */
    private String failure = "";

    /** The halt that the metadata has. */
    private @Nullable Halt storedHalt;

    /** The source's end that the metadata has, or -1. */
    private long storedSourceEnd = -1;

    /** A halt that this node has found, until the metadata has it. */
    private @Nullable Halt foundHalt;

    /** True if the logs agree again, so that the mark {@link Halt#TRUNCATING} can be removed. */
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

    /** Returns the offset for the next fetch. A source that seems to end before the log is asked for the log's end, so that it reports a loss. */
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
        failingSinceMs = failure.isEmpty() ? System.currentTimeMillis() : failingSinceMs;
        failure = reason;
        isLocated = false;
    }

    /** Records a round without a failure, whose fetch was sent at the given time. */
    void onFetchSucceeded(long sentAtMs) {
        failure = "";
        completeAtMs = lag() == 0 ? sentAtMs : completeAtMs;
        isTruncated = storedHalt == Halt.TRUNCATING;
    }

    boolean hasFailedFor(long ms) {
        return isHalted() || (!failure.isEmpty() && System.currentTimeMillis() - failingSinceMs >= ms);
    }

    /** Returns an empty string while copying works. */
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

    /** Reads the partition's marks from a new image. */
    void onMarks(MirrorMarks marks) {
        Halt stored = marks.halt(key.topicId(), key.partition());
        storedSourceEnd = marks.sourceEnd(key.topicId(), key.partition());
        storedHalt = stored;
        foundHalt = foundHalt == stored ? null : foundHalt;
        isTruncated &= stored == Halt.TRUNCATING;
        isLocated &= !isHalted();
    }

    /** Returns the value that the partition's mark must get; null if the metadata is up to date. */
    @Nullable
    String markToStore() {
        if (foundHalt != null) {
            return foundHalt.name();
        }
        return isTruncated ? MirrorMarks.NONE : null;
    }

    /** Returns true if the copy lacks records, and the metadata does not show that. One stored end suffices until the copy has reached it. */
    boolean hasUnstoredLag() {
        return storedHalt == null && foundHalt == null && lag() > 0 && storedSourceEnd <= endOffset;
    }

    /** Handles a source whose log leaves this one at {@code point}. The copy may be the last one, so only the operator may truncate it. */
    void onDivergence(EpochEnd point) {
        if (endOffset <= startOffset || (storedHalt == Halt.TRUNCATING && !isTruncated)) {
            diverging = point;
            fail(Halt.TRUNCATING.message());
        } else {
            halt(Halt.SOURCE_LOST_RECORDS);
        }
    }

    /** Records the partition's leader at the source. The log's position must be read next. */
    void onLeaderFound(Uuid topicId, MirrorSide.Leader leader) {
        sourceId = topicId;
        sourceLeader = leader;
        endOffset = -1;
        skipTo = -1;
    }

    /** Decides how to continue after a fetch was out of range. */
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

    /** Records the log's position, which its shard has returned. */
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

    /** Asks the shards to align these partitions with the source. The future never fails. */
    static Future<?> align(
            Bus bus, Collection<CopiedPartition> partitions, ToLongFunction<CopiedPartition> sourceStart) {
        ShardSplit<AlignMirrored.Part, CopiedPartition> split = new ShardSplit<>(bus);
        for (CopiedPartition it : partitions) {
            split.add(
                    it.key,
                    new AlignMirrored.Part(it.key, it.leaderEpoch, sourceStart.applyAsLong(it), it.diverging),
                    it);
            it.diverging = null; // the next fetch finds it again if the truncation fails
        }
        return split.ask(
                AlignMirrored::new,
                AlignMirrored.Reply::results,
                CopiedPartition::onAligned,
                CopiedPartition::failLocally);
    }
}
