// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.internal.records.RawRecords;
import io.tailrace.support.TestOptions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class FinishedOffsetsTest {

    private final long seed = TestOptions.seed();
    private final Random random = new Random(seed);

    private static AckLedger owner(long offset, String metadata) {
        AckLedger ledger = new AckLedger(offset);
        ledger.inherit(FinishedOffsets.decode(offset, metadata));
        return ledger;
    }

    private static List<Long> deliver(AckLedger ledger, long end, int epoch, long timestamp) {
        return deliver(ledger, ledger.position(), end, epoch, timestamp);
    }

    private static List<Long> deliver(AckLedger ledger, long start, long end, int epoch, long timestamp) {
        List<org.apache.kafka.common.record.internal.Record> records = new ArrayList<>();
        MemoryRecords.withRecords(
                        start,
                        Compression.NONE,
                        LongStream.range(start, end)
                                .mapToObj(offset -> new SimpleRecord(timestamp, new byte[0]))
                                .toArray(SimpleRecord[]::new))
                .records()
                .forEach(records::add);
        var origin = new RawRecords.Origin(new TopicPartition("t", 0), TimestampType.CREATE_TIME, Optional.of(epoch));
        return ledger.deliver(new RawRecords(origin, records)).all().stream()
                .map(record -> record.offset())
                .toList();
    }

    @Test
    void eachOwnerGetsExactlyTheUnfinishedRecords() {
        Set<Long> finished = new HashSet<>();
        AckLedger.Commit commit = new AckLedger.Commit(0, "", 0);
        for (int owner = 0; owner < 60; owner++) {
            AckLedger ledger = owner(commit.offset(), commit.metadata());
            long end = commit.offset() + random.nextInt(2_000);
            List<Long> delivered = deliver(ledger, end, 3, 100);
            assertThat(delivered)
                    .as("seed %d", seed)
                    .isEqualTo(LongStream.range(0, end)
                            .boxed()
                            .filter(offset -> !finished.contains(offset))
                            .toList());
            for (long offset : delivered) {
                if (random.nextBoolean()) {
                    finished.add(offset);
                    ledger.acknowledged(offset);
                }
            }
            commit = ledger.toCommit(FinishedOffsets.MAX_CHARS);
        }
    }

    @Test
    void newRecordsDoNotMakeAnOwnerForgetWhatEarlierOnesFinished() {
        AckLedger ledger = owner(5, "tailrace:1:5:3:100:DQ==");
        assertThat(deliver(ledger, 5, 9, 3, 100)).containsExactly(5L, 8L);
        assertThat(deliver(ledger, 9, 10, 3, 101)).containsExactly(9L);

        AckLedger.Commit commit = ledger.toCommit(FinishedOffsets.MAX_CHARS);

        assertThat(deliver(owner(commit.offset(), commit.metadata()), 10, 3, 101))
                .containsExactly(5L, 8L, 9L);
    }

    @Test
    void readsVersionOneOnlyForItsOwnOffsetAndRecords() {
        String metadata = "tailrace:1:5:3:100:DQ==";
        assertThat(deliver(owner(5, metadata), 9, 3, 100)).containsExactly(5L, 8L);
        assertThat(deliver(owner(6, metadata), 9, 3, 100)).containsExactly(6L, 7L, 8L);
        assertThat(deliver(owner(5, metadata), 9, 4, 100)).containsExactly(5L, 6L, 7L, 8L);
        assertThat(deliver(owner(5, metadata), 9, 3, 101)).containsExactly(5L, 6L, 7L, 8L);
    }

    @Test
    void shortMetadataForgetsOnlyTheHighestOffsets() {
        FinishedOffsets all = new FinishedOffsets(
                random.longs(500, 0, 5_000).sorted().distinct().toArray(), 0, 0);
        for (int maxChars = 0; maxChars < 700; maxChars += 7) {
            String metadata = all.encode(0, maxChars);
            FinishedOffsets read = FinishedOffsets.decode(0, metadata);
            assertThat(metadata).hasSizeLessThanOrEqualTo(maxChars);
            assertThat(LongStream.range(0, 5_000)
                            .filter(offset -> read.contains(offset) != (offset < read.end() && all.contains(offset))))
                    .as("seed %d", seed)
                    .isEmpty();
        }
    }

    @Test
    void toleratesAnyMetadata() {
        String alphabet = "AAAAAAAAAAAAAAAAAAAAAAAAQg/9:=-";
        for (int round = 0; round < 5_000; round++) {
            StringBuilder text = new StringBuilder(round % 2 == 0 ? "tailrace:1:5:" : "tailrace:1:5:0:0:");
            random.ints(random.nextInt(40), 0, alphabet.length()).forEach(index -> text.append(alphabet.charAt(index)));
            assertThat(FinishedOffsets.decode(5, text.toString())
                            .unfinishedFrom(Long.MIN_VALUE)
                            .toArray())
                    .as("%s", text)
                    .isSorted()
                    .doesNotHaveDuplicates();
        }
    }
}
