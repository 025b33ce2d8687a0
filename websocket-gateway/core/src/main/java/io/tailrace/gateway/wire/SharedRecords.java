// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import io.tailrace.gateway.batch.FramedRecord;
import io.tailrace.gateway.decoding.Decoded;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.protocol.view.ViewKeys;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.CloseableIterator;
import org.jspecify.annotations.Nullable;

/**
 * The records that a member of a share group has acquired from one partition.
 *
 * @param json {@code [{"deliveries":1,"record":{...}}, ...]}
 * @param bytes the size of keys, values and headers
 * @param gaps acquired offsets that have no record
 */
public record SharedRecords(int partition, String json, int count, long bytes, List<Long> gaps) {

    /** Once a response has this size, further records are sent without their decoded JSON. */
    private static final int MAX_DECODED_BYTES = 16 << 20;

    /**
     * Extracts the member's acquired records from whole batches, and decodes them with their schemas. It decompresses them, so it
     * must run on a worker.
     *
     * @param schemas the schemas to decode with; null to leave the records as they are stored
     * @param isView whether the topic is a view, whose reserved records count as gaps
     */
    public static SharedRecords of(
            int partition,
            MemoryRecords batches,
            List<AcquiredRecords> acquired,
            @Nullable TopicSchemas schemas,
            boolean isView) {
        FramedRecord.Wrapper frames = new FramedRecord.Wrapper();
        FrameBytes out = new FrameBytes(256 + batches.sizeInBytes()).raw("[");
        Set<Long> found = new HashSet<>();
        long bytes = 0;
        for (RecordBatch batch : batches.batches()) {
            batch.ensureValid();
            if (batch.isControlBatch()) {
                continue;
            }
            try (CloseableIterator<Record> records = batch.streamingIterator(BufferSupplier.NO_CACHING)) {
                while (records.hasNext()) {
                    Record record = records.next();
                    int deliveries = deliveries(record.offset(), acquired);
                    if (deliveries > 0 && !(isView && ViewKeys.isReserved(record.key()))) {
                        out.raw(found.isEmpty() ? "{\"deliveries\":" : ",{\"deliveries\":")
                                .number(deliveries)
                                .raw(",\"record\":");
                        Decoded decoded = out.size() < MAX_DECODED_BYTES
                                ? FramedRecord.decoded(frames.wrap(record), schemas)
                                : null;
                        Encoding.JSON_FRAME.record(out, partition, record, decoded);
                        out.raw("}");
                        found.add(record.offset());
                        bytes += Encoding.payload(record);
                    }
                }
            }
        }
        String json = out.raw("]").take().toString(StandardCharsets.UTF_8);
        return new SharedRecords(partition, json, found.size(), bytes, gaps(acquired, found));
    }

    /** Returns an offset's delivery count, or 0 if the member has not acquired it. */
    private static int deliveries(long offset, List<AcquiredRecords> acquired) {
        for (AcquiredRecords range : acquired) {
            if (range.firstOffset() <= offset && offset <= range.lastOffset()) {
                return range.deliveryCount();
            }
        }
        return 0;
    }

    private static List<Long> gaps(List<AcquiredRecords> acquired, Set<Long> found) {
        List<Long> gaps = new ArrayList<>();
        for (AcquiredRecords range : acquired) {
            for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                if (!found.contains(offset)) {
                    gaps.add(offset);
                }
            }
        }
        return gaps;
    }
}
