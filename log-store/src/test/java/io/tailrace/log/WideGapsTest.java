// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static io.tailrace.log.Logs.commit;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.compaction.CompactionResult;
import io.tailrace.log.compaction.CompactionTask;
import io.tailrace.log.compaction.OffsetMap;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.support.TestOptions;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The copy of a compacted log can skip more offsets than an index entry holds. */
class WideGapsTest {

    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final Path ROOT = Path.of("/data");
    private static final LogConfig CONFIG = LogConfig.from(Map.of(
            "cleanup.policy",
            "compact",
            TopicSettings.INTERNAL_SEGMENT_BYTES,
            "400000",
            "index.interval.bytes",
            "100"));

    private static final long FAR = 5_000_000_000L;
    private static final long[] GAPS = {0, 0, 0, 7, 400_000_000, 1_000_000_000, 1_500_000_000, Integer.MAX_VALUE, FAR};

    /** Too large for the journal, so that only the segments have the record. */
    private static final String LARGE = "x".repeat(70_000);

    private final NavigableSet<Long> offsets = new TreeSet<>();
    private SimDisk disk = new SimDisk();
    private ShardLog shard = Logs.open(disk, ROOT, CONFIG);
    private PartitionLog log = shard.create(T0, new Uuid(1, 2), CONFIG, 0);

    @Test
    void aSyncedRecordAfterAWideGapSurvivesAPowerCut() {
        copy(LARGE, 0);
        commit(shard);
        copy(LARGE, FAR);
        commit(shard);

        cutPower(new Random(1));

        assertThat(readFrom(0)).containsExactly(0L, FAR);
    }

    @Test
    void aWideGapInsideOneResponseKeepsEveryRecordReadable() {
        copy(LARGE, 0, 1, FAR, FAR + 1, FAR + 2);
        commit(shard);

        assertEachIsFound();
    }

    @Test
    void anEmptyLogKeepsItsStartBeforeAWideGap() {
        copy(LARGE, FAR, FAR + 1, FAR + 2);
        commit(shard);
        shard.close();
        reopen();

        assertThat(log.logStartOffset()).isZero();
        assertEachIsFound();
    }

    @Test
    void theMarkerOfAGapIsRemovedWithItsSegment() {
        copy("small", 0, FAR);
        commit(shard);
        assertThat(disk.list(ROOT.resolve("t-0"))).contains("00000000005000000000.1.gap");

        log.truncateTo(1);
        shard.close();
        reopen();

        assertThat(disk.list(ROOT.resolve("t-0"))).noneMatch(name -> name.endsWith(".gap"));
    }

    static LongStream seeds() {
        return TestOptions.seeds(0, 50);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void keepsEverySyncedRecordAndLeavesNoHole(long seed) {
        Random random = new Random(seed);
        commit(shard);
        for (int step = 0; step < 20; step++) {
            long synced = log.durableEndOffset();
            copySome(random);
            TurnEnd end = shard.endTurn(0);
            assertThat(end.failures()).isEmpty();
            if (random.nextInt(4) == 0) {
                cutPower(random);
                assertThat(log.logEndOffset()).isGreaterThanOrEqualTo(synced);
                offsets.tailSet(log.logEndOffset(), true).clear();
            } else {
                Logs.sync(shard, end.ticket());
            }
            switch (random.nextInt(8)) {
                case 0 -> compact();
                case 1 -> truncate(random);
                case 2 -> cutPower(random);
                default -> {}
            }
            assertThat(readFrom(0)).containsExactlyElementsOf(offsets);
        }
        assertEachIsFound();
    }

    private void copySome(Random random) {
        long[] next = new long[1 + random.nextInt(4)];
        long end = log.logEndOffset();
        for (int i = 0; i < next.length; i++) {
            next[i] = end + GAPS[random.nextInt(GAPS.length)];
            end = next[i] + 1;
        }
        copy(random.nextInt(3) == 0 ? LARGE : "small", next);
    }

    /** Appends one response of a leader. Each record has its own key, so compaction keeps it. */
    private void copy(String value, long... at) {
        ByteBuffer[] batches = LongStream.of(at)
                .mapToObj(offset -> Batches.at(offset, 0, Batches.record(Batches.TIMESTAMP, "key" + offset, value)))
                .toArray(ByteBuffer[]::new);
        assertThat(log.append(Batches.concat(batches), 0, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0))
                .isInstanceOf(AppendResult.Appended.class);
        LongStream.of(at).forEach(offsets::add);
    }

    private void compact() {
        log.claimForCleaning(log.logEndOffset(), Long.MAX_VALUE / 2).ifPresent(claimed -> {
            try (CompactionTask task = new CompactionTask(claimed.plan(), disk, new OffsetMap(1000), 0)) {
                while (!task.step(1 << 20)) {
                    // each step does bounded work
                }
                CompactionResult result = task.result();
                assertThat(result.replacements()).allMatch(it -> log.takeIn(claimed.claim(), it));
                assertThat(log.cleanedTo(claimed.claim(), result.cleanedTo())).isTrue();
            }
        });
    }

    private void truncate(Random random) {
        long offset = random.nextLong(log.logEndOffset() + 1);
        log.truncateTo(offset);
        offsets.tailSet(offset, true).clear();
        commit(shard);
    }

    private void assertEachIsFound() {
        for (long offset : offsets.descendingSet()) { // rising reads would not need the index
            assertThat(readFrom(offset)).containsExactlyElementsOf(offsets.tailSet(offset));
        }
    }

    private List<Long> readFrom(long from) {
        List<Long> found = new ArrayList<>();
        long next = from;
        while (log.read(next, 1 << 20, log.logEndOffset(), true) instanceof LogRead.Records read && !read.isEmpty()) {
            MemoryRecords.readableRecords(Logs.copy(read)).records().forEach(record -> found.add(record.offset()));
            next = read.endOffset();
            read.release();
        }
        return found;
    }

    private void cutPower(Random random) {
        disk = disk.afterCrash(random);
        reopen();
    }

    private void reopen() {
        shard = Logs.open(disk, ROOT, CONFIG);
        log = shard.partition(T0).orElseThrow();
        log.latestEpoch(); // loads it
    }
}
