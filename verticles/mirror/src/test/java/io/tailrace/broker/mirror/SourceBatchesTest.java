// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

final class SourceBatchesTest {
    private static MemoryRecords batch(int magic, long offset, int epoch, Compression codec, String... values) {
        SimpleRecord[] records = Stream.of(values)
                .map(it -> new SimpleRecord(magic == 0 ? -1 : 1_000, null, it.getBytes(UTF_8)))
                .toArray(SimpleRecord[]::new);
        return MemoryRecords.withRecords(
                (byte) magic, offset, codec, TimestampType.CREATE_TIME, -1, (short) -1, -1, epoch, false, records);
    }

    private static ByteBuffer joined(MemoryRecords... batches) {
        ByteBuffer all = ByteBuffer.allocate(4_096);
        Stream.of(batches).forEach(it -> all.put(it.buffer()));
        return all.flip();
    }

    private static List<String> records(SourceBatches batches) {
        List<String> found = new ArrayList<>();
        for (RecordBatch batch : MemoryRecords.readableRecords(batches.bytes()).batches()) {
            batch.ensureValid();
            assertThat(batch.magic()).isEqualTo(RecordBatch.MAGIC_VALUE_V2);
            batch.forEach(
                    it -> found.add(it.offset() + "@" + batch.partitionLeaderEpoch() + "=" + UTF_8.decode(it.value())));
        }
        return found;
    }

    @Test
    void keepsWholeBatchesAndDropsATornOne() {
        MemoryRecords whole = batch(2, 5, 3, Compression.NONE, "a", "b");
        ByteBuffer fetched = joined(whole, batch(2, 7, 4, Compression.NONE, "c"));
        fetched.limit(fetched.limit() - 1);
        assertThat(SourceBatches.of(MemoryRecords.readableRecords(fetched), 5, 3))
                .contains(new SourceBatches(whole.buffer(), 5, 7, 3, -1, false));
        assertThat(SourceBatches.of(MemoryRecords.readableRecords(fetched.limit(20)), 5, 3))
                .isEmpty();
    }

    @Test
    void convertsOldFormatsWithTheirOffsets() {
        ByteBuffer fetched = joined(
                batch(0, 10, -1, Compression.gzip().build(), "had", "a"),
                batch(1, 14, -1, Compression.NONE, "b", "c"),
                batch(2, 16, 7, Compression.NONE, "d"),
                batch(1, 17, -1, Compression.gzip().build(), "e"));
        SourceBatches batches =
                SourceBatches.of(MemoryRecords.readableRecords(fetched), 11, -1).orElseThrow();
        assertThat(records(batches)).containsExactly("11@0=a", "14@0=b", "15@0=c", "16@7=d", "17@7=e");
        assertThat(batches.endOffset()).isEqualTo(18);
    }
}
