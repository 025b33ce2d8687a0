// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.batch;

import io.tailrace.cluster.bus.Read.AbortedTransaction;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Decides which stored batches must be hidden from readers of committed records: transaction markers and batches of
 * aborted transactions. {@link #hides} must be called for each batch of one read, in offset order.
 */
public final class Committed {

    private final List<AbortedTransaction> aborted;
    private final Set<Long> aborting = new HashSet<>();
    private int abortedSeen;

    /**
     * Creates the filter for one read of the log.
     *
     * @param aborted the aborted transactions that the read returned
     */
    public Committed(List<AbortedTransaction> aborted) {
        this.aborted = aborted;
    }

    public boolean hides(RecordBatch batch) {
        while (abortedSeen < aborted.size() && aborted.get(abortedSeen).firstOffset() <= batch.lastOffset()) {
            aborting.add(aborted.get(abortedSeen++).producerId());
        }
        if (batch.isControlBatch()) {
            if (isAbort(batch)) {
                aborting.remove(batch.producerId());
            }
            return true;
        }
        return batch.isTransactional() && aborting.contains(batch.producerId());
    }

    private static boolean isAbort(RecordBatch batch) {
        for (Record marker : batch) {
            return ControlRecordType.parse(marker.key()) == ControlRecordType.ABORT;
        }
        return false;
    }
}
