// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.conversation;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Records to produce, described.
 *
 * @param producer whether the batch names the producer that the broker made last
 * @param sequence of its first record; for a producer
 * @param fault its defect
 */
record SentBatch(
        int count, CompressionType compression, boolean producer, boolean transactional, int sequence, Fault fault) {

    /** Long ago, so that it is no time of day: but younger than any retention would bear. */
    static final long TIME = 1_600_000_000_000L;

    private static final int CRC_AT = 17;

    /** The defects that a batch may have. */
    enum Fault {
        NONE,
        WRONG_CHECKSUM,
        NO_BYTES,
        CUT_SHORT,
        OLD_FORMAT,
        OLDEST_FORMAT,
        NO_KEY,
        TWO_BATCHES
    }

    /** As in reports and fingerprints. */
    @Override
    public String toString() {
        return "Batch[count=" + count + ", compression=" + compression + ", producer=" + producer + ", transactional="
                + transactional + ", sequence=" + sequence + ", fault=" + fault + "]";
    }

    static SentBatch plain(int count) {
        return new SentBatch(count, CompressionType.NONE, false, false, -1, Fault.NONE);
    }

    static SentBatch ofProducer(int sequence, int count) {
        return new SentBatch(count, CompressionType.NONE, true, false, sequence, Fault.NONE);
    }

    static SentBatch ofTransaction(int sequence, int count) {
        return new SentBatch(count, CompressionType.NONE, true, true, sequence, Fault.NONE);
    }

    SentBatch with(Fault other) {
        return new SentBatch(count, compression, producer, transactional, sequence, other);
    }

    SentBatch with(CompressionType other) {
        return new SentBatch(count, other, producer, transactional, sequence, fault);
    }

    MemoryRecords records(UnaryOperator<Object> resolve) {
        ByteBuffer bytes = bytes(resolve);
        switch (fault) {
            case WRONG_CHECKSUM -> bytes.putInt(CRC_AT, bytes.getInt(CRC_AT) + 1);
            case NO_BYTES -> bytes.limit(0);
            case CUT_SHORT -> bytes.limit(bytes.limit() - 3);
            case TWO_BATCHES -> {
                ByteBuffer twice = ByteBuffer.allocate(2 * bytes.remaining());
                bytes = twice.put(bytes.duplicate()).put(bytes.duplicate()).flip();
            }
            default -> {}
        }
        return MemoryRecords.readableRecords(bytes);
    }

    private ByteBuffer bytes(UnaryOperator<Object> resolve) {
        SimpleRecord[] records = new SimpleRecord[count];
        for (int i = 0; i < count; i++) {
            byte[] key = fault == Fault.NO_KEY ? null : ("k" + i % 3).getBytes(StandardCharsets.UTF_8);
            records[i] = new SimpleRecord(TIME + i, key, ("v" + i).getBytes(StandardCharsets.UTF_8));
        }
        byte magic =
                switch (fault) {
                    case OLD_FORMAT -> RecordBatch.MAGIC_VALUE_V1;
                    case OLDEST_FORMAT -> RecordBatch.MAGIC_VALUE_V0;
                    default -> RecordBatch.MAGIC_VALUE_V2;
                };
        boolean isOld = magic < RecordBatch.MAGIC_VALUE_V2;
        boolean named = producer && !isOld;
        return MemoryRecords.withRecords(
                        magic,
                        0,
                        Compression.of(
                                        isOld && compression == CompressionType.ZSTD
                                                ? CompressionType.GZIP
                                                : compression)
                                .build(),
                        magic == RecordBatch.MAGIC_VALUE_V0
                                ? TimestampType.NO_TIMESTAMP_TYPE
                                : TimestampType.CREATE_TIME,
                        named ? number(resolve, "producer_id").longValue() : RecordBatch.NO_PRODUCER_ID,
                        named ? number(resolve, "producer_epoch").shortValue() : RecordBatch.NO_PRODUCER_EPOCH,
                        named ? sequence : RecordBatch.NO_SEQUENCE,
                        RecordBatch.NO_PARTITION_LEADER_EPOCH,
                        named && transactional,
                        records)
                .buffer();
    }

    private static Number number(UnaryOperator<Object> resolve, String name) {
        return (Number) resolve.apply(new Learned(name, 0));
    }

    /** Describes the records that a broker sent, batch by batch. */
    static Object read(BaseRecords sent) {
        List<Object> batches = new ArrayList<>();
        for (RecordBatch batch : ((MemoryRecords) sent).batches()) {
            Map<String, Object> told = new LinkedHashMap<>();
            told.put("base_offset", batch.baseOffset());
            told.put("last_offset", batch.lastOffset());
            told.put("leader_epoch", batch.partitionLeaderEpoch());
            told.put("magic", batch.magic());
            told.put("compression", batch.compressionType().name);
            told.put("max_timestamp", batch.maxTimestamp());
            told.put("timestamp_type", batch.timestampType().name);
            told.put("producer_id", batch.producerId());
            told.put("producer_epoch", batch.producerEpoch());
            told.put("base_sequence", batch.baseSequence());
            told.put("transactional", batch.isTransactional());
            told.put("control", batch.isControlBatch());
            List<Object> records = new ArrayList<>();
            for (Record record : batch) {
                records.add(record.offset() + " " + text(record.key()) + "=" + text(record.value()));
            }
            told.put("records", records);
            batches.add(told);
        }
        return batches;
    }

    private static String text(ByteBuffer bytes) {
        return bytes == null
                ? "null"
                : StandardCharsets.ISO_8859_1.decode(bytes.duplicate()).toString();
    }
}
