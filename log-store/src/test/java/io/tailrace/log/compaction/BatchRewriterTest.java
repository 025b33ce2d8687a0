// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.tailrace.log.Batches;
import io.tailrace.log.LogConfig;
import io.tailrace.log.append.RecordCursor;
import io.tailrace.log.segment.SegmentFiles;
import io.tailrace.protocol.record.BatchLayout;
import io.tailrace.protocol.record.RecordBatchView;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class BatchRewriterTest {

    private static final long NOW = Batches.TIMESTAMP + 1_000_000;

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void writesTheSameRecordsAsKafkasFilter(CompressionType codec) {
        Random random = new Random(codec.id);
        for (int round = 0; round < 100; round++) {
            SimpleRecord[] records = new SimpleRecord[1 + random.nextInt(20)];
            Arrays.setAll(records, i -> randomRecord(random));
            ByteBuffer original = Batches.plain(codec, records);
            RecordBatchView batch = Batches.view(original, 1000);
            if (random.nextBoolean()) {
                batch.setMaxTimestamp(TimestampType.LOG_APPEND_TIME, NOW - 5);
            }
            BitSet retained = BitSet.valueOf(new long[] {random.nextLong() | 1L << random.nextInt(records.length)});
            BatchRewriter rewriter = new BatchRewriter(batch);
            boolean hasTombstone = false;
            for (int i = 0; i < records.length; i++) {
                if (retained.get(i)) {
                    rewriter.add(i, records[i].timestamp());
                    hasTombstone |= records[i].value() == null;
                }
            }

            ByteBuffer written = rewriter.write(
                    new RecordCursor(BufferSupplier.NO_CACHING), hasTombstone ? NOW : BatchRewriter.NO_HORIZON);

            assertThat(describe(written)).isEqualTo(describe(filteredByKafka(original, retained)));
        }
    }

    @Test
    void compactsABatchThatIsLargerThanTheHeapWithoutAllocatingItsRecords() {
        DiskLog log = new DiskLog(directory, LogConfig.from(Map.of("cleanup.policy", "compact")));
        ByteBuffer spaces = ByteBuffer.wrap(" ".repeat(4 << 20).getBytes(UTF_8));
        SimpleRecord[] records = new SimpleRecord[50];
        Arrays.setAll(records, i -> new SimpleRecord(NOW, UTF_8.encode("k" + i % 49), spaces));
        MemoryRecordsBuilder builder = MemoryRecords.builder(
                ByteBuffer.allocate(1 << 16), Compression.zstd().build(), TimestampType.CREATE_TIME, 0);
        Arrays.stream(records).forEach(builder::append);
        log.append(builder.build().buffer());
        log.roll();
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        log.clean(new OffsetMap(1 << 16), NOW, 1 << 20);

        assertThat(threads.getCurrentThreadAllocatedBytes() - before)
                .as("of 200 MiB")
                .isLessThan(20 << 20);
        assertThat(Batches.view(log.read(0, SegmentFiles.LOG)).recordCount()).isEqualTo(49);
    }

    @Test
    void tellsLongKeysApartByTheirEnds() {
        DiskLog log = new DiskLog(directory, LogConfig.from(Map.of("cleanup.policy", "compact")));
        String start = "k".repeat(20_000);
        log.append(Batches.plain(
                CompressionType.GZIP,
                Batches.record(NOW, start + "a", "1"),
                Batches.record(NOW, start + "b", "2"),
                Batches.record(NOW, start + "a", "3")));
        log.roll();

        log.clean(new OffsetMap(1 << 16), NOW, 1 << 20);

        assertThat(log.records()).containsOnlyKeys(1L, 2L);
    }

    @Test
    void theCursorReadsDamagedRecordsOrRejectsThem() {
        Random random = new Random(1);
        int rejected = 0;
        for (int round = 0; round < 2_000; round++) {
            ByteBuffer bytes = Batches.plain(CompressionType.forId(round % 5), Batches.records(5));
            bytes.put(random.nextInt(BatchLayout.HEADER_BYTES, bytes.limit()), (byte) random.nextInt());
            try (RecordCursor record = new RecordCursor(BufferSupplier.NO_CACHING)) {
                record.open(Batches.view(bytes));
                while (record.next()) {
                    record.readKey();
                }
            } catch (KafkaException expected) {
                rejected++;
            }
        }
        assertThat(rejected).isBetween(500, 1_999);
    }

    private static SimpleRecord randomRecord(Random random) {
        byte[] value = new byte[random.nextInt(random.nextBoolean() ? 10 : 20_000)];
        Arrays.fill(value, (byte) random.nextInt());
        Header[] headers = new Header[random.nextInt(3)];
        Arrays.setAll(headers, i -> new RecordHeader("h" + i, new byte[i]));
        return new SimpleRecord(
                Batches.TIMESTAMP + random.nextInt(100_000),
                new byte[random.nextInt(5)],
                random.nextInt(8) == 0 ? null : value,
                headers);
    }

    private static ByteBuffer filteredByKafka(ByteBuffer original, BitSet retained) {
        var filter = new MemoryRecords.RecordFilter(NOW, 0) {
            @Override
            protected BatchRetentionResult checkBatchRetention(RecordBatch batch) {
                return new BatchRetentionResult(BatchRetention.DELETE_EMPTY, false);
            }

            @Override
            protected boolean shouldRetainRecord(RecordBatch batch, Record record) {
                return retained.get((int) (record.offset() - batch.baseOffset()));
            }
        };
        return MemoryRecords.readableRecords(original.duplicate())
                .filterTo(filter, ByteBuffer.allocate(1 << 19), BufferSupplier.NO_CACHING, Integer.MAX_VALUE)
                .outputBuffer()
                .flip();
    }

    /** The header from the attributes on, and the records. Compressed bytes may differ. */
    private static List<Object> describe(ByteBuffer bytes) {
        RecordBatch batch = MemoryRecords.readableRecords(bytes.duplicate()).firstBatch();
        batch.ensureValid();
        List<Object> parts = new ArrayList<>();
        parts.add(bytes.slice(BatchLayout.ATTRIBUTES, BatchLayout.HEADER_BYTES - BatchLayout.ATTRIBUTES));
        batch.forEach(parts::add);
        return parts;
    }
}
