// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.LogRead;
import io.tailrace.log.txn.AbortedTransaction;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import org.apache.kafka.common.protocol.Errors;

/**
 * Asks a replica for the batches to upload to the remote store. They all come from one segment, and lie below the last
 * stable offset.
 *
 * @param leaderEpoch the epoch in which the replica must lead, or {@link #ANY_REPLICA}
 */
public record ReadForUpload(PartitionKey partition, int leaderEpoch, long fromOffset, long toExclusive, int maxBytes)
        implements LogRequest<ReadForUpload.Reply> {
    /** Lets a follower serve the request too. Any replica may write a lost object again. */
    public static final int ANY_REPLICA = -1;

    /**
     * @param records the receiver must release them; they need not be in the page cache
     * @param aborted the aborted transactions that overlap the records
     * @param epochs the leader epochs of the records according to the log's history, by their first offset
     */
    public record Reply(
            Errors error,
            LogRead.Records records,
            List<AbortedTransaction> aborted,
            NavigableMap<Long, Integer> epochs) {
        public static Reply refused(Errors error) {
            return new Reply(error, LogRead.Records.empty(-1), List.of(), Collections.emptyNavigableMap());
        }
    }
}
