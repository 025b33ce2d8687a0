// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.Read;
import io.tailrace.log.LogRead;
import io.tailrace.log.LogSlice;
import io.tailrace.protocol.record.IntactBatches;
import io.tailrace.protocol.record.RecordBatchView;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds damage in the reads of a shard, and marks the log as corrupt, so that an intact replica takes over. The shard
 * does this itself, because a reader cannot know which replica has served it.
 */
final class CheckedReads {

    private static final Logger LOG = LoggerFactory.getLogger(CheckedReads.class);

    private CheckedReads() {}

    /**
     * Takes ownership of the records. Returns those that the reader may get, or null if damage comes first.
     *
     * @param isLocal false if the records come from the remote store
     */
    static LogRead.@Nullable Records check(
            HostedPartition partition, Read request, long offset, LogRead.Records records, boolean isLocal) {
        boolean isPassedOn = false;
        try {
            boolean startsElsewhere = records.isEmpty() || records.baseOffset() != offset;
            if (startsElsewhere && isLocal && !partition.log().isInOrderAt(offset)) {
                foundCorrupt(partition, offset, "offsets are out of order");
                return null;
            }
            // The batches for a follower are checked on another thread, by VerifiedRecords.
            isPassedOn = records.isEmpty() || !(request.isChecked() || (isLocal && hasDisorderInMemory(records)));
            return isPassedOn ? records : copyIntact(partition, offset, records, isLocal);
        } finally {
            if (!isPassedOn) {
                records.release();
            }
        }
    }

    /** Returns the error for a read that has met damage. Clients retry KAFKA_STORAGE_ERROR, and report the other. */
    static Errors error(HostedPartition partition, Read request) {
        boolean isLastCopy = partition.image().replicas().size() == 1;
        return request.isChecked() || (request.follower() == null && isLastCopy)
                ? Errors.CORRUPT_MESSAGE
                : Errors.KAFKA_STORAGE_ERROR;
    }

    /**
     * Returns true if the records are in memory and their offsets are out of order. A consumer cannot notice that,
     * because the CRC does not cover a base offset. Files are not read for this check.
     */
    private static boolean hasDisorderInMemory(LogRead.Records records) {
        if (!(records.slices().getFirst() instanceof LogSlice.OfMemory memory) || memory.isBorrowed()) {
            return false;
        }
        long next = records.baseOffset();
        for (RecordBatchView batch = new RecordBatchView().over(memory.bytes()); batch.next(); ) {
            if (batch.baseOffset() < next || batch.nextOffset() > records.endOffset()) {
                return true;
            }
            next = batch.nextOffset();
        }
        return false;
    }

    private static LogRead.@Nullable Records copyIntact(
            HostedPartition partition, long offset, LogRead.Records records, boolean isLocal) {
        ByteBuffer bytes = ByteBuffer.allocate(records.sizeBytes());
        records.slices().forEach(slice -> slice.copyTo(bytes));
        IntactBatches intact = IntactBatches.of(bytes.flip(), offset, records.endOffset());
        if (intact.isDamaged() && isLocal) {
            foundCorrupt(partition, intact.nextOffset(), intact.damage());
        }
        if (intact.sizeBytes() == 0) {
            return null;
        }
        LogSlice copy = new LogSlice.OfMemory(bytes.limit(intact.sizeBytes()), () -> {});
        return new LogRead.Records(List.of(copy), intact.sizeBytes(), records.baseOffset(), intact.nextOffset());
    }

    private static void foundCorrupt(HostedPartition partition, long offset, String damage) {
        if (!partition.isCorrupt()) {
            LOG.error("{}: corrupt at or after offset {}: {}", partition.key().topicPartition(), offset, damage);
            partition.foundCorrupt();
        }
    }
}
