// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class PackedRecordsTest {

    private final List<RawRecords> read = new ArrayList<>();

    @Test
    void unpacksNoMoreThanIsAskedFor() {
        SimpleRecord[] zeros = LongStream.range(0, 100)
                .mapToObj(i -> new SimpleRecord(new byte[100_000]))
                .toArray(SimpleRecord[]::new);
        MemoryRecords packed = MemoryRecords.withRecords(
                0, Compression.of(CompressionType.ZSTD).build(), zeros);
        PackedRecords fetched = fetched(packed, 3, 50);
        fetched.unpack(150_000, read);
        assertThat(offsets()).containsExactly(3L, 4L);
        assertThat(fetched.hasMore()).isTrue();
        fetched.unpack(Integer.MAX_VALUE, read);
        assertThat(offsets()).hasSize(47);
        assertThat(fetched.hasMore()).isFalse();
    }

    @Test
    void recordsThatShareTheResponseCountOnlyAsObjects() {
        SimpleRecord[] large = LongStream.range(0, 100)
                .mapToObj(i -> new SimpleRecord(new byte[10_000]))
                .toArray(SimpleRecord[]::new);
        fetched(MemoryRecords.withRecords(0, Compression.NONE, large), 0, 100).unpack(1_280, read);
        assertThat(offsets()).hasSize(10);
    }

    @Test
    void aDamagedBatchIsNamedAfterThoseBeforeItAreReadAndCanBeSkipped() {
        byte[] first = batch(0);
        byte[] second = batch(1);
        second[second.length - 1] ^= 1;
        byte[] third = batch(2);
        ByteBuffer all = ByteBuffer.allocate(first.length + second.length + third.length);
        all.put(first).put(second).put(third).flip();
        PackedRecords fetched = fetched(MemoryRecords.readableRecords(all), 0, Long.MAX_VALUE);
        assertThatThrownBy(() -> fetched.unpack(Integer.MAX_VALUE, read))
                .isInstanceOf(CorruptRecordException.class)
                .hasMessageContaining("t-0 cannot be read at offset 1");
        assertThat(offsets()).hasSize(1);
        assertThat(fetched.skip()).isTrue();
        fetched.unpack(Integer.MAX_VALUE, read);
        assertThat(offsets()).containsExactly(0L, 2L);
        assertThat(fetched.nextOffset()).isEqualTo(3);
    }

    private List<Long> offsets() {
        return read.stream()
                .flatMap(some -> some.all().stream())
                .map(Record::offset)
                .toList();
    }

    private static PackedRecords fetched(MemoryRecords bytes, long from, long to) {
        return new PackedRecords(new TopicPartition("t", 0), from, to, bytes, List.of());
    }

    private static byte[] batch(long offset) {
        ByteBuffer bytes = MemoryRecords.withRecords(
                        offset, Compression.NONE, new SimpleRecord("value".getBytes(StandardCharsets.UTF_8)))
                .buffer();
        byte[] copy = new byte[bytes.remaining()];
        bytes.get(copy);
        return copy;
    }
}
