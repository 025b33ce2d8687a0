// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.view;

import io.tailrace.broker.sorted.CommittedScan;
import io.tailrace.cluster.bus.LogEnd;
import io.tailrace.cluster.bus.Read;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.protocol.Errors;

/**
 * A read of a source's partition that a {@link Deriver} asks for.
 *
 * @param leaderEpoch that of the batch before the offset, or -1
 * @param maxHeapBytes decoding stops when the changes are this large
 * @param waits whether the partition was at its end, so that the read should wait for records
 */
record SourceRead(int partition, long offset, int leaderEpoch, int maxBytes, long maxHeapBytes, boolean waits) {

    sealed interface Result {}

    /** @param end includes open transactions, and {@code stableEnd} does not */
    record Bounds(long start, long stableEnd, LogEnd end) {}

    record Changes(List<Change> changes, long nextOffset, int leaderEpoch, boolean hasGap, Bounds log)
            implements Result {}

    /** The log does not continue at the offset. What it has in common with the reader ends at {@code commonEnd}. */
    record OutOfRange(long logStart, long commonEnd) implements Result {}

    record Failed(String cause) implements Result {}

    /** @param batches a copy of the reply's records */
    Result decode(Read.Result reply, ByteBuffer batches, SourceDecoder decoder) {
        Read.Divergence divergence = reply.diverging();
        if (divergence != null || reply.error() == Errors.OFFSET_OUT_OF_RANGE) {
            return new OutOfRange(
                    Math.max(0, reply.logStartOffset()),
                    divergence == null ? reply.highWatermark() : divergence.endOffset());
        }
        if (reply.error() != Errors.NONE) {
            return new Failed(reply.error().name());
        }
        CommittedScan scan = new CommittedScan(offset, leaderEpoch);
        List<Change> changes = new ArrayList<>();
        long[] heapBytes = {0};
        try {
            scan.run(reply, batches, record -> {
                changes.add(decoder.decode(partition, scan.leaderEpoch(), record));
                heapBytes[0] += changes.getLast().heapBytes();
                return heapBytes[0] < maxHeapBytes;
            });
        } catch (InvalidRecordException e) {
            String defect = "its batch is malformed from offset " + scan.offset()
                    + ", or too large for this heap (TAILRACE_HEAP)";
            scan.skipBatch();
            changes.add(new Change(
                    scan.offset() - 1,
                    scan.leaderEpoch(),
                    new Stamp(partition, -1, 0, 0, 0),
                    null,
                    "",
                    new Change.Unreadable(defect, true)));
        }
        Bounds log = new Bounds(
                reply.logStartOffset(),
                reply.lastStableOffset(),
                LogEnd.of(reply.highWatermark(), reply.isEndUnknown()));
        return new Changes(changes, scan.offset(), scan.leaderEpoch(), scan.hasGap(), log);
    }
}
