// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.log.producer.TransactionMarker;
import io.tailrace.log.txn.AbortedTransaction;
import io.tailrace.protocol.record.RecordBatchView;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Compares the aborted transactions of an upload with its markers. They come from the log's transaction indexes, which
 * have no checksum, and an object would keep a wrong outcome for ever. Only transactions that end within the upload can
 * be checked.
 */
final class TransactionCheck {
    /** For each producer, the first offset of each aborted transaction, by the offset of its marker. */
    private final Map<Long, NavigableMap<Long, Long>> aborted = new HashMap<>();

    /** For each producer, the first offset with records of its open transaction. */
    private final Map<Long, Long> open = new HashMap<>();

    void add(AbortedTransaction transaction) {
        aborted.computeIfAbsent(transaction.producerId(), first -> new TreeMap<>())
                .put(transaction.lastOffset(), transaction.firstOffset());
    }

    /** Takes the next batch. Returns false if it is a marker that contradicts the aborted transactions. */
    boolean accept(RecordBatchView batch) {
        if (!batch.isControl()) {
            if (batch.isTransactional() && batch.recordCount() > 0) {
                open.putIfAbsent(batch.producerId(), batch.baseOffset());
            }
            return true;
        }
        TransactionMarker marker = TransactionMarker.read(batch);
        Long firstOffset = marker == null ? null : open.remove(batch.producerId());
        if (marker == null || firstOffset == null) {
            return true;
        }
        Map.Entry<Long, Long> listed = aborted.getOrDefault(batch.producerId(), Collections.emptyNavigableMap())
                .ceilingEntry(firstOffset);
        return marker.aborted()
                ? listed != null && listed.getKey() == batch.baseOffset() && listed.getValue() <= firstOffset
                : listed == null || listed.getValue() > batch.baseOffset();
    }
}
