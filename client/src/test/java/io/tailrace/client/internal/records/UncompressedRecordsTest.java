// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class UncompressedRecordsTest {

    private static final long SEED = Long.getLong("tailrace.seed", 1);

    private final Random random = new Random(SEED);

    @Test
    void readsTheSameRecordsAsKafkasParser() {
        for (int round = 0; round < 300; round++) {
            ByteBuffer bytes = batch();
            assertThat(ours(bytes))
                    .as("seed %d, round %d", SEED, round)
                    .isPresent()
                    .isEqualTo(kafkas(bytes));
        }
    }

    @Test
    void rejectsTheSameMalformedBatchesAsKafkasParser() {
        int rejected = 0;
        for (int round = 0; round < 3_000; round++) {
            ByteBuffer bytes = batch();
            int first = DefaultRecordBatch.RECORDS_COUNT_OFFSET;
            bytes.put(random.nextInt(first, bytes.limit()), (byte) random.nextInt(-4, 32));
            assertThat(ours(bytes)).as("seed %d, round %d", SEED, round).isEqualTo(kafkas(bytes));
            rejected += ours(bytes).isEmpty() ? 1 : 0;
        }
        assertThat(rejected).isGreaterThan(500);
    }

    private static Optional<List<List<?>>> ours(ByteBuffer bytes) {
        return read(() -> new UncompressedRecords(parse(bytes), bytes));
    }

    private static Optional<List<List<?>>> kafkas(ByteBuffer bytes) {
        return read(() -> parse(bytes).streamingIterator(BufferSupplier.NO_CACHING));
    }

    private static DefaultRecordBatch parse(ByteBuffer bytes) {
        return (DefaultRecordBatch)
                MemoryRecords.readableRecords(bytes.duplicate()).firstBatch();
    }

    /** Returns the fields of all records, or empty if the batch is malformed. */
    private static Optional<List<List<?>>> read(Supplier<Iterator<Record>> records) {
        List<List<?>> all = new ArrayList<>();
        try {
            records.get()
                    .forEachRemaining(it -> all.add(Arrays.asList(
                            it.offset(),
                            it.sequence(),
                            it.timestamp(),
                            it.sizeInBytes(),
                            it.keySize(),
                            it.key(),
                            it.valueSize(),
                            it.value(),
                            List.of(it.headers()))));
            return Optional.of(all);
        } catch (InvalidRecordException malformed) {
            return Optional.empty();
        }
    }

    private ByteBuffer batch() {
        SimpleRecord[] records = Stream.generate(() -> new SimpleRecord(
                        random.nextLong(1L << random.nextInt(62)),
                        bytes(),
                        bytes(),
                        random.nextInt(4) == 0 ? new Header[] {new RecordHeader("h", bytes())} : new Header[0]))
                .limit(1 + random.nextInt(5))
                .toArray(SimpleRecord[]::new);
        MemoryRecords batch = random.nextBoolean()
                ? MemoryRecords.withRecords(random.nextInt(1_000), Compression.NONE, records)
                : MemoryRecords.withIdempotentRecords(Compression.NONE, 7, (short) 0, Integer.MAX_VALUE - 2, records);
        if (random.nextBoolean()) {
            parse(batch.buffer()).setMaxTimestamp(TimestampType.LOG_APPEND_TIME, 42);
        }
        return batch.buffer().slice();
    }

    private byte @Nullable [] bytes() {
        byte[] bytes = new byte[random.nextInt(10) == 0 ? 200 : random.nextInt(4)];
        random.nextBytes(bytes);
        return random.nextInt(5) == 0 ? null : bytes;
    }
}
