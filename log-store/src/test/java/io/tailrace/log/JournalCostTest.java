// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.journal.JournalPolicy;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.segment.FileRoom;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A shard chooses between the journal and its segments by all writes that share a sync, not by each turn alone. */
class JournalCostTest {

    private static final int PARTITIONS = 6;
    private static final int VALUE_BYTES = 1_000;

    /** The default policy at a sixteenth of its size, so that one value stands for a batch of 16 KB. */
    private static final JournalPolicy POLICY = new JournalPolicy(1 << 20, 4 << 10, 8 << 10, 4);

    private static final SyncTicket.Spread TOGETHER = new SyncTicket.Spread() {
        @Override
        public void run(List<Runnable> pieces) {
            pieces.forEach(Runnable::run);
        }

        @Override
        public boolean syncTogether(Path directory, List<DiskFile> files) {
            files.forEach(DiskFile::sync);
            return true;
        }
    };

    private SimDisk disk = new SimDisk();
    private ShardLog shard = open();

    @BeforeEach
    void createLogsAndJournal() {
        for (int p = 0; p < PARTITIONS; p++) {
            shard.create(new TopicPartition("t", p), new Uuid(1, 1), LogConfig.DEFAULT, 0);
        }
        rounds(2, 1);
    }

    @Test
    void smallTurnsAreWrittenOnceWhileManyShareASync() {
        assertThat(rounds(5, 6)).as("at first").isGreaterThan(2);
        rounds(30, 6);

        assertThat(rounds(5, 6)).isLessThan(1.2);
        assertThatAllSurvivesAPowerCut();
    }

    @Test
    void theJournalReturnsWhenFewTurnsShareASync() {
        rounds(35, 6);
        rounds(40, 1);

        assertThat(rounds(5, 1)).isGreaterThan(2);
        assertThatAllSurvivesAPowerCut();
    }

    /**
     * Runs rounds of turns that each append one value to every log. All turns of a round but the first happen during the
     * first one's sync, and share the next.
     *
     * @return the bytes written for each byte of the values
     */
    private double rounds(int count, int turns) {
        long before = disk.writtenBytes();
        for (int round = 0; round < count; round++) {
            SyncTicket first = turn();
            for (int turn = 1; turn < turns; turn++) {
                assertThat(turn().isEmpty()).isTrue();
            }
            sync(first);
            sync(shard.endTurn(0).ticket());
            sync(shard.backgroundTicket());
        }
        return (disk.writtenBytes() - before) / (double) (count * turns * PARTITIONS * VALUE_BYTES);
    }

    private SyncTicket turn() {
        shard.partitions().forEach(log -> Logs.append(log, Batches.of(0, "x".repeat(VALUE_BYTES))));
        return shard.endTurn(0).ticket();
    }

    private void sync(SyncTicket ticket) {
        if (!ticket.isEmpty()) {
            ticket.sync(TOGETHER);
            shard.onSynced(ticket);
        }
    }

    private void assertThatAllSurvivesAPowerCut() {
        long endOffset = shard.partitions().iterator().next().logEndOffset();
        assertThat(shard.partitions()).allMatch(log -> log.durableEndOffset() == endOffset);
        disk = disk.afterCrash(new Random(1));
        shard = open();
        assertThat(shard.partitions()).hasSize(PARTITIONS).allMatch(log -> log.logEndOffset() == endOffset);
    }

    private ShardLog open() {
        var noZeros = new FileRoom(Integer.MAX_VALUE, Integer.MAX_VALUE);
        var config = new ShardLogConfig(0, 64, 64, 0, 60_000, ProducerLimits.DEFAULT, POLICY, noZeros);
        return ShardLog.open(
                LogDirectories.open(disk, List.of(Path.of("/data"))), config, partition -> true, LogConfig.DEFAULT, 0);
    }
}
