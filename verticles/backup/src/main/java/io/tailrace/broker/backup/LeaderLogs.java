// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.MissingRange;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Blocking reads of the logs that a node leads. */
interface LeaderLogs {

    /**
     * @param error OFFSET_OUT_OF_RANGE also if the log has diverged from the requested epoch and offset
     * @param batches whole batches, including those beyond the high watermark; valid until the next read
     * @param aborted the aborted transactions if the batches were attached from another cluster, whose other transactions
     *     are committed even without a marker; otherwise null
     */
    record Fetched(
            Errors error, ByteBuffer batches, long highWatermark, @Nullable List<Read.AbortedTransaction> aborted) {

        Fetched(Errors error, ByteBuffer batches, long highWatermark) {
            this(error, batches, highWatermark, null);
        }
    }

    /** Reads about a megabyte. */
    Fetched read(Read.Part part) throws IOException;

    /** After a read has returned CORRUPT_MESSAGE, returns the range around its offset that no replica or store has. */
    default Optional<MissingRange> lost(PartitionKey partition, long offset) {
        return Optional.empty();
    }

    /** Reports that a read has returned a corrupt batch, so that an intact replica takes over. */
    default void reportCorrupt(Read.Part part) throws IOException {}
}
