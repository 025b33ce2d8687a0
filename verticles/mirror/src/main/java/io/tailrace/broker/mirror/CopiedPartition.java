// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.bus.ShardSplit;
import io.tailrace.cluster.bus.AlignMirrored;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.epoch.EpochEnd;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** How far one partition is copied, in one leader epoch of this node. It is either fetched, or waits for {@link RecordCopier} to locate it. */
final class CopiedPartition {
    static final String MISSED_TOMBSTONES =
            "The copy lagged for longer than delete.retention.ms, and may lack tombstones."
                    + " Delete it, and the mirror copies it again. If that takes too long, raise the setting at the source first.";

    final TopicImage topic;
    final PartitionKey key;

    /** Of this cluster. The shard rejects appends from another epoch, in which the log may have been cut. */
    final int leaderEpoch;

    /** Whether the source's leader and the log's position are known. */
    boolean isLocated;

    /** Whether a round of a fetcher has it. */
    boolean isFetched;

    Uuid sourceId = Uuid.ZERO_UUID;
    MirrorSide.Leader sourceLeader = new MirrorSide.Leader(-1, -1);
    long sourceEnd = -1;

    long startOffset = -1;
    long endOffset = -1;
    int lastEpoch = -1;

    /** The source's start, if it has deleted what would come next here; else -1. */
    long skipTo = -1;

    /** False while the source cannot compare the last epoch, as after it has deleted that epoch's records. */
    boolean comparesEpoch = true;

    boolean isOutOfRange;

    /** Where the log is to be cut before the next fetch. */
    @Nullable
    EpochEnd diverging;

    /** Orders the fetch: partitions that got records last come last. */
    long servedAt;

    /** When the log was last empty or had all of the source's records; earlier if that is not known. Tombstones that it needs are younger. */
    long completeAtMs;

    /** Ends the copying. The next leader finds the same gap, and ends it too. */
    boolean missesTombstones;

    /** Empty while copying works. */
    String problem = "";

    private long failingSinceMs;

    CopiedPartition(TopicImage topic, int index, int leaderEpoch, long completeAtMs) {
        this.completeAtMs = completeAtMs;
        this.topic = topic;
        this.key = PartitionKey.of(topic, index);
        this.leaderEpoch = leaderEpoch;
    }

    long fetchOffset() {
        return Math.max(endOffset, skipTo);
    }

    /** Also if the log is about to be emptied. */
    boolean isEmpty() {
        return endOffset <= startOffset || skipTo > endOffset;
    }

    long lag() {
        return endOffset < 0 ? 0 : Math.max(0, sourceEnd - fetchOffset());
    }

    void fail(String reason) {
        failingSinceMs = problem.isEmpty() ? System.currentTimeMillis() : failingSinceMs;
        problem = missesTombstones ? MISSED_TOMBSTONES : reason;
        isLocated = false;
    }

    boolean hasFailedFor(long ms) {
        return missesTombstones || (!problem.isEmpty() && System.currentTimeMillis() - failingSinceMs >= ms);
    }

    /** The source has named the partition's leader. The log's position is read next. */
    void foundAt(Uuid topicId, MirrorSide.Leader leader) {
        sourceId = topicId;
        sourceLeader = leader;
        endOffset = -1;
        skipTo = -1;
    }

    /** Decides how to continue after a fetch was out of range. */
    void sourceHas(long start, long end) {
        isOutOfRange = false;
        comparesEpoch = false;
        if (endOffset < start) {
            skipTo = start;
        } else if (endOffset > end) {
            diverging = new EpochEnd(-1, end);
        }
    }

    boolean mayBeFetched() {
        return endOffset >= 0
                && !missesTombstones
                && !isOutOfRange
                && diverging == null
                && leaderEpoch > sourceLeader.epoch();
    }

    /** Takes the log's position from its shard. */
    void aligned(AlignMirrored.Result log) {
        if (log.error() == Errors.NONE) {
            startOffset = log.startOffset();
            endOffset = log.endOffset();
            lastEpoch = log.lastEpoch();
        } else {
            failHere(log.error());
        }
    }

    void failHere(Errors error) {
        fail("This cluster cannot write: " + error.message());
    }

    /** Has the shards align these partitions; never fails. */
    static Future<?> align(
            Bus bus, Collection<CopiedPartition> partitions, ToLongFunction<CopiedPartition> sourceStart) {
        ShardSplit<AlignMirrored.Part, CopiedPartition> split = new ShardSplit<>(bus);
        for (CopiedPartition it : partitions) {
            split.add(
                    it.key,
                    new AlignMirrored.Part(it.key, it.leaderEpoch, sourceStart.applyAsLong(it), it.diverging),
                    it);
            it.diverging = null; // the next fetch finds it again if the cut fails
        }
        return split.ask(
                AlignMirrored::new, AlignMirrored.Reply::results, CopiedPartition::aligned, CopiedPartition::failHere);
    }
}
