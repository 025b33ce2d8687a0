// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.segment.Prefetch;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Counts the disk reads that are needed to find one old batch by its offset. */
class OldReadsTest {

    private static final LogConfig ALL_INDEXED = LogConfig.from(Map.of("index.interval.bytes", "0"));

    private final SimDisk disk = new SimDisk();
    private final ShardLog shard = Logs.open(disk, Path.of("/data"), ALL_INDEXED);
    private final PartitionLog log = shard.create(new TopicPartition("t", 0), new Uuid(1, 1), ALL_INDEXED, 0);
    private final Random random = new Random(1);

    @Test
    void theReadsDoNotGrowWithTheOffsetIndex() {
        long[] readsOfHundred = new long[2];
        for (int i = 0; i < 2; i++) {
            growTo(i == 0 ? 3_000 : 20_000, "value");
            readRandomBatches(300); // caches the first entry of each page
            long before = disk.reads();
            readRandomBatches(100);
            readsOfHundred[i] = disk.reads() - before;
        }
        // A search in a short index more often finds its page in the shard's buffer.
        assertThat(readsOfHundred[1]).isLessThan(readsOfHundred[0] + 100).isLessThan(600);
    }

    @Test
    void findsBatchesThatReplacedTruncatedOnes() {
        growTo(3_000, "a long value, which gives the batches other positions");
        readRandomBatches(100);

        log.truncateTo(700);
        growTo(6_700, "a", "b");

        long before = disk.reads();
        readRandomBatches(100);
        assertThat(disk.reads() - before).isLessThan(700);
    }

    private void growTo(long endOffset, String... values) {
        for (long offset = log.logEndOffset(); offset < endOffset; offset += values.length) {
            Logs.append(log, Batches.of(0, values));
            if (offset % 500 == 0) {
                Logs.commit(shard);
            }
        }
        Logs.commit(shard);
    }

    private void readRandomBatches(int count) {
        for (int i = 0; i < count; i++) {
            long offset = random.nextLong(log.logEndOffset());
            Prefetch pages = Prefetches.ofRead(log, offset, 1, false).orElseThrow();
            assertThat(pages.step(1 << 20, (file, position, bytes) -> {})).isFalse();
            pages.release();

            LogRead.Records found = (LogRead.Records) log.read(offset, 1, log.logEndOffset(), true);
            assertThat(offset).isBetween(found.baseOffset(), found.endOffset() - 1);
            found.release();
        }
    }
}
