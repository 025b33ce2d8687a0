// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.disk.SimDisk.PowerCut;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.recovery.ShardCheckpoint;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** A checkpoint costs in proportion to the changes, and no crash leaves a stale one. */
class CheckpointWriterTest {

    private static final Path ROOT = Path.of("/data");

    private SimDisk disk = new SimDisk();
    private ShardLog shard = open();

    @Test
    void aFirstWriteCostsTheSameAmongTenTimesTheLogs() {
        assertThat(writtenForEachOf(800)).isLessThan(2 * writtenForEachOf(80));
    }

    private static long writtenForEachOf(int logs) {
        CheckpointWriterTest run = new CheckpointWriterTest();
        long before = run.disk.writtenBytes();
        for (int p = 0; p < logs; p++) {
            run.write(p);
        }
        return (run.disk.writtenBytes() - before) / logs;
    }

    /** The power goes at each operation of a few first writes, cuts and deletions, among logs that are there. */
    @Test
    void aPowerCutAtAnyOperationLosesNothingThatWasPromised() {
        int cuts = 0;
        for (int operation = 0; cuts == operation; operation++) {
            CheckpointWriterTest run = new CheckpointWriterTest();
            List<Integer> promised = new ArrayList<>();
            for (int p = 0; p < 24; p++) {
                run.write(p);
                promised.add(p);
            }
            run.disk.crashAt(operation);
            try {
                for (int p = 24; p < 30; p++) {
                    run.write(p);
                    promised.add(p);
                    promised.remove((Integer) (p - 20));
                    run.shard.delete(partition(p - 20));
                    Logs.commit(run.shard);
                }
            } catch (PowerCut gone) {
                cuts++;
            }
            run.disk = run.disk.afterCrash(new Random(operation));
            run.shard = run.open();
            for (int p : promised) {
                PartitionLog log = run.shard.partition(partition(p)).orElseThrow();
                assertThat(log.logEndOffset())
                        .as("%s, cut at %d", log, operation)
                        .isEqualTo(1);
                assertThat(log.topicId()).isEqualTo(new Uuid(1, p + 1));
            }
        }
        assertThat(cuts).isGreaterThan(50);
    }

    @Test
    void aCleanStopLeavesOneFile() {
        for (int p = 0; p < 100; p++) {
            write(p);
        }
        assertThat(checkpoints()).hasSizeGreaterThan(2);

        shard.close();

        assertThat(checkpoints()).containsExactly(ShardCheckpoint.file(0));
        assertThat(open().partitions()).hasSize(100).allMatch(log -> log.logEndOffset() == 1);
    }

    /** As a release before would find it that knows of no small ones: they are checkpoints like any other. */
    @Test
    void aSmallOneSaysNothingOnceAWholeOneIsYounger() {
        for (int p = 0; p < 100; p++) {
            write(p);
        }
        SimDisk before = disk;
        String small = checkpoints().stream()
                .filter(name -> !name.equals(ShardCheckpoint.file(0)))
                .findFirst()
                .orElseThrow();
        byte[] content = read(before, small);
        shard.close();
        write(disk, small, content); // as if its removal had been lost

        shard = open();

        assertThat(shard.partitions()).hasSize(100).allMatch(log -> log.logEndOffset() == 1);
    }

    @Test
    void anIdleShardWritesNoCheckpoint() {
        write(0);
        shard.tick(1_000_000);
        Logs.commit(shard);
        long operations = disk.operations();

        shard.tick(2_000_000);
        Logs.commit(shard);

        assertThat(disk.operations()).isEqualTo(operations);
    }

    private static byte[] read(SimDisk disk, String name) {
        return DurableFile.read(disk, ROOT.resolve(name)).orElseThrow();
    }

    private static void write(SimDisk disk, String name, byte[] content) {
        DurableFile.write(disk, ROOT.resolve(name), content);
    }

    private List<String> checkpoints() {
        return disk.list(ROOT).stream()
                .filter(name -> name.endsWith(ShardCheckpoint.SUFFIX))
                .toList();
    }

    private static TopicPartition partition(int number) {
        return new TopicPartition("t", number);
    }

    /** The first record of a new log, on disk. */
    private void write(int number) {
        PartitionLog log = shard.create(partition(number), new Uuid(1, number + 1), LogConfig.DEFAULT, 0);
        Logs.append(log, Batches.of(0, "value"));
        Logs.commit(shard);
    }

    private ShardLog open() {
        return Logs.open(disk, ROOT, LogConfig.DEFAULT);
    }
}
