// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.epoch.EpochEnd;
import io.tailrace.protocol.record.RecordBatchView;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Asks a shard to truncate the logs of mirrored topics, or advance their start, so that they match the source cluster.
 * The reply has the offset from which mirroring continues for each log. The records themselves are sent with
 * {@link Append}.
 */
public record AlignMirrored(List<Part> parts) implements LogRequest<AlignMirrored.Reply> {
    /**
     * One partition that this node leads.
     *
     * @param leaderEpoch this cluster's leader epoch at the time when the sender read the log's position
     * @param sourceStart the log start offset in the source cluster, or -1 if unknown. A local log that ends below it
     *     is emptied and restarts there
     * @param diverging the epoch and offset at which the source's log diverges from this one; null if it does not
     */
    public record Part(PartitionKey partition, int leaderEpoch, long sourceStart, @Nullable EpochEnd diverging) {}

    /** One result per part, in order. */
    public record Reply(List<Result> results) {}

    /**
     * The offsets of one mirrored log after it was aligned with the source cluster.
     *
     * @param lastEpoch the leader epoch that the source cluster gave the last batch; -1 for an empty log
     * @param lastBatch identifies the last batch; null if the log is empty, or if the request had a {@code sourceStart}
     */
    public record Result(
            Errors error, long startOffset, long endOffset, int lastEpoch, @Nullable BatchIdentity lastBatch) {
        public static Result refused(Errors error) {
            return new Result(error, -1, -1, -1, null);
        }
    }

    /**
     * The header fields that identify the same batch in a mirrored log and in its source. The CRC cannot be used,
     * because either cluster may have compacted the batch.
     *
     * @param maxTimestamp -1 if compaction has rewritten the batch
     */
    public record BatchIdentity(long baseOffset, long nextOffset, long producerId, long maxTimestamp) {
        public static BatchIdentity of(RecordBatchView batch) {
            boolean isRewritten = batch.hasDeleteHorizon() || batch.recordCount() <= batch.lastOffsetDelta();
            return new BatchIdentity(
                    batch.baseOffset(),
                    batch.nextOffset(),
                    batch.producerId(),
                    isRewritten ? -1 : batch.maxTimestamp());
        }

        public boolean matches(BatchIdentity other) {
            return baseOffset == other.baseOffset
                    && nextOffset == other.nextOffset
                    && producerId == other.producerId
                    && (maxTimestamp == other.maxTimestamp || maxTimestamp < 0 || other.maxTimestamp < 0);
        }
    }
}
