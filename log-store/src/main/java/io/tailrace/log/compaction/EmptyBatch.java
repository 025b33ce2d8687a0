// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.protocol.record.BatchLayout;
import java.nio.ByteBuffer;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Writes batches that only mark offsets and their leader epoch. They have no producer, so they open no transaction. */
public final class EmptyBatch {
    private EmptyBatch() {}

    public static ByteBuffer of(long baseOffset, long lastOffset, int leaderEpoch, long timestampMs) {
        ByteBuffer header = ByteBuffer.allocate(BatchLayout.HEADER_BYTES);
        DefaultRecordBatch.writeEmptyHeader(
                header,
                RecordBatch.MAGIC_VALUE_V2,
                RecordBatch.NO_PRODUCER_ID,
                RecordBatch.NO_PRODUCER_EPOCH,
                RecordBatch.NO_SEQUENCE,
                baseOffset,
                lastOffset,
                leaderEpoch,
                TimestampType.CREATE_TIME,
                timestampMs,
                false,
                false);
        return header.flip();
    }
}
