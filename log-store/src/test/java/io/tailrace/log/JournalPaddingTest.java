// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.Disk.OpenMode;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.journal.JournalFiles;
import io.tailrace.log.journal.JournalPolicy;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.segment.FileRoom;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A small sync of the journal changes as few blocks as its bytes need. */
class JournalPaddingTest {

    private static final Path DIRECTORY = Path.of("/data");
    private static final int BLOCK_BYTES = 4096;
    private static final int FILE_BYTES = 64 * BLOCK_BYTES;

    private SimDisk disk = new SimDisk();
    private ShardLog shard = open();
    private final PartitionLog log = shard.create(new TopicPartition("t", 0), new Uuid(1, 1), LogConfig.DEFAULT, 0);

    @BeforeEach
    void createJournal() {
        append(1);
        Logs.commit(shard);
        Logs.sync(shard, shard.backgroundTicket());
    }

    @Test
    void aSyncOfLessThanABlockChangesOneBlock() {
        assertThat(changedBlocks(20, 3_000)).isEqualTo(20);
        assertThat(changedBlocks(20, 600)).isEqualTo(20);

        assertThat(new JournalFiles(disk, DIRECTORY).read()).hasSize(40);
        assertThat(endOffsetAfterPowerCut()).isEqualTo(41);
    }

    @Test
    void tinyAndLargeSyncsCostNoFurtherWrite() {
        long before = disk.writes();

        changedBlocks(5, 100);
        changedBlocks(3, 16_000);

        assertThat(disk.writes() - before).as("the segment and the journal").isEqualTo(2 * 8);
    }

    @Test
    void aJournalOfManyLogsIsNotPadded() {
        for (int p = 1; p <= 100; p++) {
            shard.create(new TopicPartition("t", p), new Uuid(1, 1), LogConfig.DEFAULT, 0);
        }
        Logs.commit(shard);
        shard.partitions().forEach(each -> Logs.append(each, Batches.of(0, "x")));
        Logs.commit(shard);

        assertThat(changedBlocks(20, 3_000)).isGreaterThan(30);
    }

    @Test
    void anAppendSucceedsIfOnlyThePaddingFindsNoSpace() {
        SyncTicket ticket = appendDuringASync();
        disk.copiesOnWrite(true);
        disk.capacityBytes(disk.usedBytes());

        Logs.sync(shard, ticket);
        Logs.commit(shard);

        assertThat(log.durableEndOffset()).isEqualTo(3);
        disk.capacityBytes(Long.MAX_VALUE);
        append(3_000);
        Logs.commit(shard);
        assertThat(endOffsetAfterPowerCut()).isEqualTo(4);
    }

    @Test
    void aFailedPaddingTakesTheLogOfflineAndIsReported() {
        Logs.sync(shard, appendDuringASync());
        disk.failWrites(1);

        TurnEnd end = shard.endTurn(0);
        Logs.sync(shard, end.ticket());

        assertThat(end.failures()).singleElement().matches(failure -> !failure.isRetriable());
        assertThat(log.isOnline()).isFalse();
        assertThat(endOffsetAfterPowerCut()).isBetween(2L, 3L);
    }

    /** Returns a ticket in flight. After it, the padding of a second append is the next write. */
    private SyncTicket appendDuringASync() {
        append(1);
        SyncTicket ticket = shard.endTurn(0).ticket();
        append(3_000);
        assertThat(shard.endTurn(0).failures()).isEmpty();
        return ticket;
    }

    private int changedBlocks(int syncs, int valueBytes) {
        int changed = 0;
        for (int i = 0; i < syncs; i++) {
            ByteBuffer before = journal();
            append(valueBytes);
            Logs.commit(shard);
            ByteBuffer after = journal();
            for (int at = 0; at < FILE_BYTES; at += BLOCK_BYTES) {
                changed += before.slice(at, BLOCK_BYTES).equals(after.slice(at, BLOCK_BYTES)) ? 0 : 1;
            }
        }
        return changed;
    }

    private ByteBuffer journal() {
        ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES);
        try (DiskFile file = disk.open(new JournalFiles(disk, DIRECTORY).list().getFirst(), OpenMode.READ)) {
            file.read(bytes, 0);
        }
        return bytes;
    }

    private void append(int valueBytes) {
        Logs.append(log, Batches.of(0, "x".repeat(valueBytes)));
    }

    private long endOffsetAfterPowerCut() {
        disk = disk.afterCrash(new Random(1));
        shard = open();
        return shard.partitions().iterator().next().logEndOffset();
    }

    private ShardLog open() {
        var policy = new JournalPolicy(FILE_BYTES, 64 << 10, 128 << 10, 4);
        var config = new ShardLogConfig(0, 64, 64, 0, 60_000, ProducerLimits.DEFAULT, policy, FileRoom.DEFAULT);
        return ShardLog.open(
                LogDirectories.open(disk, List.of(DIRECTORY)), config, partition -> true, LogConfig.DEFAULT, 0);
    }
}
