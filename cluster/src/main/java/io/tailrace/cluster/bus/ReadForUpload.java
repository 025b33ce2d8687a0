// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.LogRead;
import io.tailrace.log.txn.AbortedTransaction;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Asks a leader for the batches to upload to the remote store as one object. They all come from one segment, and lie
 * below the last stable offset.
 */
public record ReadForUpload(PartitionKey partition, int leaderEpoch, long fromOffset, long toExclusive, int maxBytes)
        implements LogRequest<ReadForUpload.Reply> {
    /**
     * @param records the receiver must release them; they need not be in the page cache
     * @param aborted the aborted transactions that overlap the records
     */
    public record Reply(Errors error, LogRead.Records records, List<AbortedTransaction> aborted) {
        public static Reply refused(Errors error) {
            return new Reply(error, LogRead.Records.empty(-1), List.of());
        }
    }
}
