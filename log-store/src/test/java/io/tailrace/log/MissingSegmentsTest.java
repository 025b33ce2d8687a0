// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.compaction.ClaimedPlan;
import io.tailrace.log.compaction.CompactionTask;
import io.tailrace.log.compaction.OffsetMap;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.producer.TransactionTerms;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** A log tells a removed segment from the offsets that compaction or a copy has skipped. */
class MissingSegmentsTest {

    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final Path DATA = Path.of("/data");
    private static final LogConfig CONFIG =
            LogConfig.from(Map.of(TopicSettings.INTERNAL_SEGMENT_BYTES, "150", "cleanup.policy", "compact"));

    private final SimDisk disk = new SimDisk();
    private ShardLog shard = Logs.open(disk, DATA, CONFIG);
    private PartitionLog log = shard.create(PARTITION, new Uuid(1, 1), CONFIG, 0);

    @Test
    void compactionLeavesNoHoleAndHidesNone() {
        copy(LongStream.range(0, 10).toArray());
        ClaimedPlan claimed = log.claimForCleaning(10, Batches.TIMESTAMP).orElseThrow();
        CompactionTask task = new CompactionTask(claimed.plan(), disk, new OffsetMap(1 << 16), Batches.TIMESTAMP);
        while (!task.step(1_000)) {
            continue;
        }
        task.result().replacements().forEach(it -> assertThat(log.takeIn(claimed.claim(), it))
                .isTrue());
        assertThat(log.cleanedTo(claimed.claim(), task.result().cleanedTo())).isTrue();
        LogRead.Records first = (LogRead.Records) log.read(0, 1_000, 10, true);
        first.release();
        LogRead.Records second = (LogRead.Records) log.read(2, 1_000, 10, true);
        second.release();
        assertThat(first.baseOffset())
                .as("the header that begins the epoch stays")
                .isZero();
        assertThat(second.baseOffset())
                .as("the first batch of the next segment is gone")
                .isEqualTo(3);
        assertThat(holesBelow(10)).isEmpty();

        restartWithout("00000000000000000002.log");

        assertThat(holesBelow(10)).containsExactly(2L, 3L);
    }

    @Test
    void aCopyWithGapsHasNoHole() {
        copy(0, 1, 7, 9, 20, 21, 30);

        assertThat(holesBelow(31)).isEmpty();
    }

    @Test
    void aWideGapIsNoHoleEvenWithoutItsMarker() {
        long far = 5_000_000_000L;
        copy(0, far, far + 1, far + 2, far + 3);

        restartWithout("00000000005000000000.1.gap");

        assertThat(MissingSegments.holeEnd(log, far - 1)).isEqualTo(MissingSegments.NONE);
    }

    private void copy(long... offsets) {
        for (long offset : offsets) {
            var batch = Batches.at(offset, 0, Batches.record(Batches.TIMESTAMP, "k", "v"));
            assertThat(log.append(batch, 0, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0))
                    .isInstanceOf(AppendResult.Appended.class);
            Logs.commit(shard);
        }
    }

    private void restartWithout(String file) {
        shard.close();
        assertThat(disk.delete(DATA.resolve("t-0").resolve(file))).isTrue();
        shard = Logs.open(disk, DATA, CONFIG);
        log = shard.partition(PARTITION).orElseThrow();
    }

    private List<Long> holesBelow(long end) {
        return LongStream.range(0, end)
                .filter(offset -> MissingSegments.holeEnd(log, offset) != MissingSegments.NONE)
                .boxed()
                .toList();
    }
}
