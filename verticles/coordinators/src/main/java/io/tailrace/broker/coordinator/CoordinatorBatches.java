// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.coordinator;

import io.tailrace.cluster.coordinator.Batch;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Encodes the writes of coordinators as record batches. */
public final class CoordinatorBatches {

    /** An upper bound for the batch header. */
    private static final int BATCH_OVERHEAD_BYTES = 128;

    private CoordinatorBatches() {}

    /** Returns one complete batch, whose base offset the log assigns. */
    public static ByteBuffer encode(Batch batch) {
        return switch (batch) {
            case Batch.Records records -> encode(records);
            case Batch.Marker marker ->
                MemoryRecords.withEndTransactionMarker(
                                0L,
                                marker.timestampMs(),
                                RecordBatch.NO_PARTITION_LEADER_EPOCH,
                                marker.producerId(),
                                marker.producerEpoch(),
                                new EndTransactionMarker(
                                        marker.committed() ? ControlRecordType.COMMIT : ControlRecordType.ABORT,
                                        marker.coordinatorEpoch()))
                        .buffer();
        };
    }

    private static ByteBuffer encode(Batch.Records batch) {
        int bytes = Math.toIntExact(BATCH_OVERHEAD_BYTES + batch.sizeBytes());
        try (MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(bytes),
                RecordBatch.CURRENT_MAGIC_VALUE,
                Compression.NONE,
                TimestampType.CREATE_TIME,
                0L,
                batch.timestampMs(),
                batch.producerId(),
                batch.producerEpoch(),
                batch.transactional() ? 0 : RecordBatch.NO_SEQUENCE, // unused, but the format requires a sequence
                batch.transactional(),
                RecordBatch.NO_PARTITION_LEADER_EPOCH)) {
            batch.records().forEach(record -> builder.append(batch.timestampMs(), record.key(), record.value()));
            return builder.build().buffer();
        }
    }
}
