// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static io.tailrace.log.Logs.append;
import static io.tailrace.log.Logs.commit;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.epoch.EpochEnd;
import io.tailrace.log.producer.TransactionTerms;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** The contents of a truncated log after a stop of any kind. */
class LogTruncationTest {

    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final Path ROOT = Path.of("/data");

    private SimDisk disk = new SimDisk();
    private ShardLog shard = Logs.open(disk, ROOT, Logs.SMALL);
    private PartitionLog log = shard.create(T0, new Uuid(1, 2), Logs.SMALL, 0);

    @Test
    void aLogThatWasCutBelowItsStartBeginsThereAfterAPowerCut() {
        append(log, Batches.of(0, "a", "b", "c"));
        commit(shard);
        log.advanceLogStart(2);

        assertThat(log.truncateTo(2)).as("the batch goes as a whole").isEqualTo(2);
        disk = disk.afterCrash(new Random(1));
        reopen();

        assertThat(log.logStartOffset()).isEqualTo(2);
        assertThat(log.logEndOffset()).isEqualTo(2);
    }

    @Test
    void aSkipThatAPowerCutInterruptsCanBeRepeated() {
        long floor = 1_000_000_000_000L;
        append(log, Batches.of(0, "a"));
        commit(shard);
        shard.close();
        SimDisk before = disk;
        boolean isDone = false;
        for (int step = 0; !isDone; step++) {
            disk = before.afterCrash(new Random(step));
            reopen();
            disk.crashAt(step);
            try {
                log.skipTo(floor, 7, 0);
                assertThat(log.durableEndOffset()).isEqualTo(floor);
                isDone = true;
            } catch (SimDisk.PowerCut expected) {
                // The next leader skips again.
            }
            disk = disk.afterCrash(new Random(step));
            reopen();
            if (!isDone && log.logEndOffset() < floor) {
                log.skipTo(floor, 8, 0);
            }
            append(log, Batches.of(0, "b"));
            commit(shard);

            assertThat(Logs.values(log, 0, 1, 100)).containsExactly("a");
            assertThat(Logs.values(log, floor, floor + 1, 100)).containsExactly("b");
            assertThat(log.epochEnd(0)).isEqualTo(new EpochEnd(0, 1));
        }
    }

    @Test
    void epochsThatACutTookDoNotComeBack() {
        copy(0, 50);
        copy(1, 80);
        copy(2, 120); // by now segments have been rolled, and the epochs are in their file
        log.updateConfig(LogConfig.DEFAULT); // no more segments, with which the file would be written anew
        log.truncateTo(80);
        copy(1, 90);
        copy(3, 100);
        assertThat(log.epochEnd(1)).isEqualTo(new EpochEnd(1, 90));

        shard.close();
        reopen();

        assertThat(log.epochEnd(1)).isEqualTo(new EpochEnd(1, 90));
        assertThat(log.epochEnd(2)).isEqualTo(new EpochEnd(1, 90));
    }

    @Test
    void anIndexThatPointsBetweenBatchesIsMadeAnew() {
        for (int i = 0; i < 8; i++) {
            append(log, Batches.of(i, "a" + i, "b" + i, "c" + i));
            commit(shard);
        }
        shard.close();
        try (DiskFile index = disk.open(ROOT.resolve("t-0/00000000000000000000.index"), Disk.OpenMode.WRITE)) {
            ByteBuffer entry = ByteBuffer.allocate(8);
            index.read(entry, 0);
            assertThat(entry.getInt(0)).as("the batch that the cut is in").isEqualTo(8);
            index.write(entry.putInt(4, 1).flip(), 0);
        }
        reopen();

        assertThat(log.truncateTo(7)).isEqualTo(6);
        assertThat(Logs.values(log, 0, 6, 1 << 20)).containsExactly("a0", "b0", "c0", "a1", "b1", "c1");
    }

    @Test
    void anIndexThatPointsBeyondItsSegmentHidesNoRecord() {
        for (int i = 0; i < 16; i++) {
            append(log, Batches.of(i, "a" + i, "b" + i, "c" + i));
            commit(shard);
        }
        shard.close();
        reopen();
        log.ensureLoadedOnce();
        disk.flipBit(ROOT.resolve("t-0/00000000000000000000.index"), 5 * 8 + 1);

        assertThat(Logs.values(log, 9, 12, 1 << 20)).containsExactly("a3", "b3", "c3");
    }

    /** Replicates the records that a leader of that epoch wrote. */
    private void copy(int epoch, int to) {
        for (long offset = log.logEndOffset(); offset < to; offset++) {
            log.append(
                    Batches.direct(Batches.at(offset, epoch, Batches.records(1))),
                    epoch,
                    AppendOrigin.REPLICATION,
                    TransactionTerms.NONE,
                    0);
            commit(shard);
        }
    }

    private void reopen() {
        shard = Logs.open(disk, ROOT, Logs.SMALL);
        log = shard.partition(T0).orElseThrow();
    }
}
