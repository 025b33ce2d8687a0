// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.log.TimestampedOffset;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.Optional;

/**
 * Gives the shards read access to the records that tiered storage has uploaded. The methods do not block. Their futures
 * complete on any thread, and may take very long.
 */
public interface RemoteStore {
    /** The node has no room for another download now. The store has not failed, and the caller may ask again soon. */
    final class BusyException extends IOException {
        private static final long serialVersionUID = 1L;

        public BusyException() {
            super("too many downloads are pending");
        }
    }

    /**
     * Downloads a run of batches that includes the batch with this offset or, if there is none, the next batch after
     * it. The offset must lie within the remote log.
     */
    Future<RemoteBatches> read(PartitionKey partition, RemoteLog log, long offset);

    /** Returns the first record whose timestamp is at least {@code timestampMs}. */
    Future<Optional<TimestampedOffset>> search(PartitionKey partition, RemoteLog log, long timestampMs);

    /** Returns true if the offset is in neither the store, nor a replica, nor the backup, as far as this leader knows. */
    boolean isLost(PartitionKey partition, long offset);

    /**
     * Returns the first uploaded offset whose local copy is still needed, by the backup or because another replica has
     * not found the store. Returns {@link Long#MAX_VALUE} if there is none.
     */
    long neededFrom(PartitionKey partition, RemoteLog log);

    /**
     * Checks the objects of an offset range in order, and writes a missing or damaged one again.
     * Returns the offset up to which they are good. It may stop early, so that other partitions get their turn.
     *
     * @param isFull whether to read the records too, and not only each object's index
     */
    Future<Long> confirm(PartitionKey partition, long fromOffset, long toExclusive, boolean isFull);
}
