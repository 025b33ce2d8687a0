// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.Batches;
import io.tailrace.log.append.RecordReader.Outcome;
import io.tailrace.protocol.record.BatchLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RecordReaderTest {

    private static final long ALL = Long.MAX_VALUE;

    private final RecordReader reader = new RecordReader();

    @ParameterizedTest
    @EnumSource
    void readsWhateverKafkasClassesWrite(CompressionType codec) {
        long seed = 11;
        Random random = new Random(seed);
        for (int round = 0; round < 50; round++) {
            SimpleRecord[] records = new SimpleRecord[1 + random.nextInt(40)];
            boolean allHaveKeys = true;
            for (int i = 0; i < records.length; i++) {
                byte[] key = random.nextInt(9) == 0 ? null : bytes(random, 20);
                allHaveKeys &= key != null;
                Header[] headers = random.nextBoolean()
                        ? new Header[0]
                        : new Header[] {new RecordHeader("name", bytes(random, 300)), new RecordHeader("none", null)};
                records[i] = new SimpleRecord(
                        1_000 + i, key, random.nextInt(9) == 0 ? null : bytes(random, 20_000), headers);
            }
            ByteBuffer batch = MemoryRecords.withRecords(Compression.of(codec).build(), records)
                    .buffer();
            if (random.nextBoolean()) {
                batch = Batches.direct(batch);
            }

            assertThat(reader.read(batch, ALL))
                    .as("seed %d, round %d", seed, round)
                    .isInstanceOfSatisfying(Outcome.Readable.class, it -> {
                        assertThat(it.facts().consecutive()).isTrue();
                        assertThat(it.facts().minTimestamp()).isEqualTo(1_000);
                        assertThat(it.facts().maxTimestamp()).isEqualTo(999 + records.length);
                    })
                    .extracting(it -> ((Outcome.Readable) it).facts().allHaveKeys())
                    .isEqualTo(allHaveKeys);
        }
    }

    @ParameterizedTest
    @EnumSource
    void showsAnInspectorTheBeginningOfEachFieldAlsoAcrossPages(CompressionType codec) {
        Random random = new Random(12);
        SimpleRecord[] records = new SimpleRecord[3_000];
        List<String> expected = new ArrayList<>();
        for (int i = 0; i < records.length; i++) {
            byte[] key = i % 9 == 0 ? null : bytes(random, 30);
            byte[] value = bytes(random, i % 100 == 0 ? 20_000 : 40);
            byte[] header = bytes(random, 30);
            records[i] = new SimpleRecord(1_000, key, value, new Header[] {new RecordHeader("h", header)});
            for (byte[] field : new byte[][] {key, value, {'h'}, header}) {
                expected.add(field == null ? "null" : beginning(field, 0, field.length));
            }
            expected.add("end " + i);
        }
        List<String> seen = new ArrayList<>(List.of("of an earlier read"));
        RecordInspector inspector = new RecordInspector() {
            @Override
            public void begin() {
                seen.clear();
            }

            @Override
            public void field(Field field, byte[] page, int at, int length) {
                seen.add(length < 0 ? "null" : beginning(page, at, length));
            }

            @Override
            public void endOfRecord(int index) {
                seen.add("end " + index);
            }
        };
        ByteBuffer batch = MemoryRecords.withRecords(Compression.of(codec).build(), records)
                .buffer();

        assertThat(reader.read(batch, ALL, inspector))
                .isInstanceOf(Outcome.Readable.class)
                .isEqualTo(reader.read(batch, ALL));
        assertThat(seen).isEqualTo(expected);
    }

    private static String beginning(byte[] bytes, int at, int length) {
        return length + " " + HexFormat.of().formatHex(bytes, at, at + Math.min(length, RecordInspector.VISIBLE_BYTES));
    }

    @ParameterizedTest
    @EnumSource
    void findsACountThatIsNotThatOfTheRecords(CompressionType codec) {
        for (int count : new int[] {2, 4}) {
            ByteBuffer batch = Batches.plain(codec, Batches.records(3));
            batch.putInt(BatchLayout.RECORD_COUNT, count);

            assertThat(reader.read(batch, ALL)).isInstanceOf(Outcome.Unreadable.class);
        }
    }

    /** Snappy makes an array of the length that a block claims, before it looks at the contents. */
    @Test
    void findsBlocksThatClaimMoreThanTheyHold() {
        ByteBuffer batch = Batches.plain(CompressionType.SNAPPY, Batches.records(3));
        int block = BatchLayout.HEADER_BYTES + 16 + Integer.BYTES;
        batch.putInt(block, 0xffffff07); // 2 GiB in groups of seven bits

        assertThat(reader.read(batch, ALL))
                .isInstanceOfSatisfying(Outcome.Unreadable.class, it -> assertThat(it.reason())
                        .contains("a Snappy block", "claims to hold"));
    }

    /** Nothing but a reason comes of it, whichever byte is another. */
    @Test
    void findsLengthsThatLie() {
        ByteBuffer batch = Batches.plain(3);
        for (int at :
                new int[] {0, 4, 5}) { // the size of the first record, the length of its key, the key's first byte
            ByteBuffer changed = ByteBuffer.allocate(batch.remaining())
                    .put(batch.duplicate())
                    .flip();
            changed.put(BatchLayout.HEADER_BYTES + at, (byte) (changed.get(BatchLayout.HEADER_BYTES + at) + 2));

            assertThat(reader.read(changed, ALL))
                    .as("%d", at)
                    .isInstanceOf(at == 5 ? Outcome.Readable.class : Outcome.Unreadable.class);
        }
    }

    @ParameterizedTest
    @EnumSource
    void reportsGarbledRecordsAsUnreadable(CompressionType codec) {
        ByteBuffer batch = Batches.plain(codec, Batches.records(20));
        for (int at = BatchLayout.HEADER_BYTES; at < batch.limit(); at++) {
            batch.put(at, (byte) 0x5a);
        }

        assertThat(reader.read(batch, ALL)).isInstanceOf(Outcome.Unreadable.class);
        assertThat(reader.read(Batches.plain(codec, Batches.records(20)), ALL))
                .as("and goes on")
                .isInstanceOf(Outcome.Readable.class);
    }

    @Test
    void readsNoFurtherThanItMay() {
        ByteBuffer batch = Batches.plain(CompressionType.ZSTD, Batches.record(1, "key", "A".repeat(2_000_000)));

        assertThat(reader.read(batch, 1_000_000)).isEqualTo(Outcome.TooLong.TOO_LONG);
        assertThat(reader.read(batch, 3_000_000)).isInstanceOf(Outcome.Readable.class);
    }

    private static byte[] bytes(Random random, int most) {
        byte[] bytes = new byte[random.nextInt(most)];
        random.nextBytes(bytes);
        return bytes;
    }
}
