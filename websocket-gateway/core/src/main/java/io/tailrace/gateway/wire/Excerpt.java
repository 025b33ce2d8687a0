// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import io.tailrace.cluster.bus.Read.AbortedTransaction;
import io.tailrace.gateway.session.Position;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The batches that one read of a partition has returned, on the heap. Immutable. */
public final class Excerpt {

    private final Position from;
    private final Position end;
    private final List<AbortedTransaction> aborted;
    private final ByteBuffer batches;

    /** The leader epochs of the batches, each by the offset of its first batch. */
    private final NavigableMap<Long, Integer> epochs = new TreeMap<>();

    /**
     * @param from where the log was read, a position that the log has confirmed
     * @param aborted the aborted transactions that the read returned
     * @param batches whole batches, which the caller must not change afterwards
     */
    public Excerpt(Position from, List<AbortedTransaction> aborted, ByteBuffer batches) {
        this.from = from;
        this.aborted = aborted;
        this.batches = batches;
        long next = from.offset();
        int epoch = from.leaderEpoch();
        for (RecordBatchView batch = new RecordBatchView().over(batches); batch.next(); ) {
            if (batch.nextOffset() > next) {
                next = batch.nextOffset();
                if (batch.partitionLeaderEpoch() != epoch) {
                    epoch = batch.partitionLeaderEpoch();
                    epochs.put(batch.baseOffset(), epoch);
                }
            }
        }
        this.end = new Position(next, epoch);
    }

    public Position from() {
        return from;
    }

    /** Returns the position after the last batch, or {@link #from} if no batch reaches beyond that. */
    public Position end() {
        return end;
    }

    List<AbortedTransaction> aborted() {
        return aborted;
    }

    ByteBuffer batches() {
        return batches.duplicate();
    }

    /**
     * Returns true if a reader can continue here from this position. The record before it must have the position's leader
     * epoch, since an epoch has only one history. Otherwise the reader may come from a log that was truncated since.
     */
    public boolean holds(Position at) {
        return at.offset() >= from.offset()
                && at.offset() < end.offset()
                && (at.leaderEpoch() == Position.NO_EPOCH || at.leaderEpoch() == epochBefore(at.offset()));
    }

    private int epochBefore(long offset) {
        Map.Entry<Long, Integer> epoch = offset == from.offset() ? null : epochs.lowerEntry(offset);
        return epoch == null ? from.leaderEpoch() : epoch.getValue();
    }
}
