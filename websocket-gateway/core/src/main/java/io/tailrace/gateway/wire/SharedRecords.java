// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.wire;

import io.tailrace.gateway.batch.BatchScan;
import io.tailrace.gateway.batch.FramedRecord;
import io.tailrace.gateway.decoding.TopicSchemas;
import io.tailrace.gateway.encoding.Encoding;
import io.tailrace.gateway.encoding.FrameBytes;
import io.tailrace.gateway.position.Position;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * A piece of the records that a member of a share group has acquired from one partition. A small fetch can decompress to
 * gigabytes, so it is encoded piece by piece.
 *
 * @param json {@code [{"deliveries":1,"record":{...}}, ...]}
 * @param bytes the size of keys, values and headers
 * @param gaps acquired offsets that have no record
 * @param tooLarge acquired offsets whose records exceed {@link BatchScan#MAX_RECORD_BYTES}
 * @param rest the acquired records after this piece
 */
public record SharedRecords(
        int partition,
        String json,
        int count,
        long bytes,
        List<Long> gaps,
        List<Long> tooLarge,
        List<AcquiredRecords> rest) {

    /** A piece ends with the record that takes it to this size. */
    public static final int PIECE_BYTES = 2 << 20;

    /**
     * Extracts the member's first acquired records from whole batches, and decodes them with their schemas. It decompresses them, so it
     * must run on a worker.
     *
     * @param acquired in ascending order
     * @param schemas the schemas to decode with; null to leave the records as they are stored
     */
    public static SharedRecords of(
            int partition,
            MemoryRecords batches,
            List<AcquiredRecords> acquired,
            int maxRecords,
            @Nullable TopicSchemas schemas) {
        batches.batches().forEach(RecordBatch::ensureValid);
        Piece piece = new Piece(partition, acquired, maxRecords, schemas);
        new BatchScan(Position.at(0)).run(List.of(), batches.buffer(), piece);
        return piece.build();
    }

    /** Encodes the acquired records. A batch may have thousands of others, which the scan skips. */
    private static final class Piece implements BatchScan.Visitor {

        private final int partition;
        private final List<AcquiredRecords> acquired;
        private final int maxRecords;
        private final @Nullable TopicSchemas schemas;
        private final FrameBytes out = new FrameBytes(1_024).raw("[");
        private final Set<Long> found = new HashSet<>();
        private final List<Long> tooLarge = new ArrayList<>();
        private long bytes;

        /** The offset after the record that has filled the piece. */
        private long end = Long.MAX_VALUE;

        Piece(int partition, List<AcquiredRecords> acquired, int maxRecords, @Nullable TopicSchemas schemas) {
            this.partition = partition;
            this.acquired = acquired;
            this.maxRecords = maxRecords;
            this.schemas = schemas;
        }

        @Override
        public long firstWanted(long offset) {
            if (offset < end) {
                for (AcquiredRecords range : acquired) {
                    if (offset <= range.lastOffset()) {
                        return Math.max(offset, range.firstOffset());
                    }
                }
            }
            return Long.MAX_VALUE;
        }

        @Override
        public boolean visit(Record record) {
            if (isDelivered(record)) {
                out.raw(found.isEmpty() ? "{\"deliveries\":" : ",{\"deliveries\":")
                        .number(deliveries(record.offset(), acquired))
                        .raw(",\"record\":");
                Encoding.JSON_FRAME.record(out, partition, record, FramedRecord.decoded(record, schemas));
                out.raw("}");
                found.add(record.offset());
                bytes += Encoding.payload(record);
                if (found.size() >= maxRecords || out.size() >= PIECE_BYTES) {
                    end = record.offset() + 1;
                }
            }
            return true;
        }

        @Override
        public boolean visitTooLarge(Record standIn) {
            if (isDelivered(standIn)) {
                tooLarge.add(standIn.offset());
            }
            return true;
        }

        /** Skipped records would be acknowledged as gaps, and no member would ever get them. */
        @Override
        public void visitMalformed(long fromOffset, Position next, InvalidRecordException cause) {
            throw cause;
        }

        /** After a gap in the log, the scan may pass a record beyond the wanted range. */
        private boolean isDelivered(Record record) {
            return deliveries(record.offset(), acquired) > 0;
        }

        SharedRecords build() {
            String json = out.raw("]").take().toString(StandardCharsets.UTF_8);
            List<Long> gaps = missing(acquired, found, end);
            gaps.removeAll(tooLarge);
            return new SharedRecords(partition, json, found.size(), bytes, gaps, tooLarge, from(end, acquired));
        }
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

    private static List<Long> missing(List<AcquiredRecords> acquired, Set<Long> found, long end) {
        List<Long> missing = new ArrayList<>();
        for (AcquiredRecords range : acquired) {
            for (long offset = range.firstOffset(); offset <= range.lastOffset() && offset < end; offset++) {
                if (!found.contains(offset)) {
                    missing.add(offset);
                }
            }
        }
        return missing;
    }

    private static List<AcquiredRecords> from(long offset, List<AcquiredRecords> acquired) {
        return acquired.stream()
                .filter(range -> range.lastOffset() >= offset)
                .map(range -> range.duplicate().setFirstOffset(Math.max(offset, range.firstOffset())))
                .toList();
    }
}
