// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.producer.TransactionMarker;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.protocol.record.RecordBatchView;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the transactions of a log during compaction, batch by batch, and decides which of their batches can be
 * removed.
 *
 * <p>Data of an aborted transaction is removed at once, as no consumer may read it. A marker is removed only when no
 * batch of its transaction is left. Without an abort marker, left-over data would look committed; without a commit
 * marker, a reader that began in the middle would wait for it. Even then it waits for its delete horizon, like a
 * tombstone, so that a lagging consumer sees it (KAFKA-4529, KIP-534).
 *
 * <p>The cleaned segment's transaction index must list the aborted transactions whose markers are retained.
 */
final class TransactionTrail {

    private static final class Open {
        final AbortedTransaction transaction;
        boolean hasData;

        Open(AbortedTransaction transaction) {
            this.transaction = transaction;
        }
    }

    private final ArrayDeque<AbortedTransaction> ahead;
    private final Map<Long, Open> aborting = new HashMap<>();
    private final Set<Long> committing = new HashSet<>();
    private final Consumer<AbortedTransaction> kept;

    /**
     * @param aborted the aborted transactions of the whole range
     * @param kept receives each aborted transaction whose marker is retained, because this pass has still seen its data
     */
    TransactionTrail(List<AbortedTransaction> aborted, Consumer<AbortedTransaction> kept) {
        var sorted = new ArrayList<>(aborted);
        sorted.sort(Comparator.comparingLong(AbortedTransaction::firstOffset));
        this.ahead = new ArrayDeque<>(sorted);
        this.kept = kept;
    }

    /** Processes the next batch. Returns true if it is aborted data, or a marker whose transaction has no data left. */
    boolean canDiscard(RecordBatchView batch) {
        meetUpTo(batch.lastOffset());
        return batch.isControl() ? canDiscardMarker(batch) : isAborted(batch);
    }

    private void meetUpTo(long offset) {
        while (!ahead.isEmpty() && ahead.peekFirst().firstOffset() <= offset) {
            AbortedTransaction next = ahead.removeFirst();
            aborting.putIfAbsent(next.producerId(), new Open(next));
        }
    }

    private boolean isAborted(RecordBatchView batch) {
        if (!batch.isTransactional()) {
            return false;
        }
        Open open = aborting.get(batch.producerId());
        if (open == null) {
            committing.add(batch.producerId());
            return false;
        }
        open.hasData = true;
        return true;
    }

    private boolean canDiscardMarker(RecordBatchView batch) {
        if (batch.recordCount() == 0) {
            return true; // an earlier pass removed the marker and kept only the batch header
        }
        @Nullable TransactionMarker marker = TransactionMarker.read(batch);
        if (marker == null) {
            return false;
        }
        if (!marker.aborted()) {
            return !committing.remove(batch.producerId());
        }
        Open open = aborting.remove(batch.producerId());
        if (open != null && open.hasData) {
            kept.accept(open.transaction);
            return false;
        }
        return true;
    }
}
