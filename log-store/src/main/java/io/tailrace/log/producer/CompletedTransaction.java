// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

import io.tailrace.log.txn.AbortedTransaction;

/**
 * A transaction whose marker was appended. If it was aborted, the caller must add it to the transaction index before
 * {@link ProducerStates#complete} lets the last stable offset move past it.
 *
 * @param producerId the producer of the transaction
 * @param firstOffset the offset of its first record in this partition
 * @param lastOffset the offset of the marker
 * @param aborted false if it was committed
 * @param lastStableOffset the last stable offset after this transaction, ignoring replication
 */
public record CompletedTransaction(
        long producerId, long firstOffset, long lastOffset, boolean aborted, long lastStableOffset) {

    /** Returns the entry for the transaction index. Only valid for an aborted transaction. */
    public AbortedTransaction indexEntry() {
        if (!aborted) {
            throw new IllegalStateException(this + " was committed");
        }
        return new AbortedTransaction(producerId, firstOffset, lastOffset, lastStableOffset);
    }
}
