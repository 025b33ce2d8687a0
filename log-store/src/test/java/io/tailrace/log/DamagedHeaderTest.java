// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.journal.JournalPolicy;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.log.segment.FileRoom;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Changes one bit of the header fields that the CRC does not cover, between two starts. */
class DamagedHeaderTest {

    private static final Path DIRECTORY = Path.of("/data");
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final int BATCHES = 6;
    private static final int EPOCH = 5;
    private static final int BATCH_BYTES = batch().remaining();

    private SimDisk disk;
    private ShardLog shard;

    @Test
    void aChangedBaseOffsetIsFoundAfterACleanStop() {
        for (int batch = 0; batch < BATCHES; batch++) {
            for (int bit = 0; bit < 64; bit++) {
                fill();
                shard.close();
                flip(batch, bit);
                assertThat(load().isCorrupt())
                        .as("batch %d, bit %d", batch, bit)
                        .isTrue();
            }
        }
    }

    @Test
    void aChangedBaseOffsetIsFoundBeforeADamagedBatch() {
        fill();
        shard.close();
        flip(2, 6 * 8 + 7);
        flip(3, 8 * BATCH_BYTES - 1);

        assertThat(load().isCorrupt()).isTrue();
    }

    @Test
    void theJournalRepairsAChangedBaseOffsetAfterAKill() {
        for (int batch = 1; batch < BATCHES; batch++) {
            for (int bit = 0; bit < 64; bit++) {
                fill();
                flip(batch, bit);
                PartitionLog log = load();
                assertThat(log.logEndOffset())
                        .as("batch %d, bit %d", batch, bit)
                        .isEqualTo(2 * BATCHES);
                assertThat(Logs.values(log, 0, 2 * BATCHES, 1 << 20)).hasSize(2 * BATCHES);
            }
        }
    }

    /** A log that ended with the changed batch would seem to have diverged from the longer logs of other replicas. */
    @Test
    void aBatchWithARaisedEpochIsCutOffAfterAKill() {
        fill();
        disk.list(DIRECTORY).stream()
                .filter(name -> name.endsWith(".journal"))
                .forEach(name -> disk.delete(DIRECTORY.resolve(name)));
        flip(3, 12 * 8 + 6);

        PartitionLog log = load();

        assertThat(log.latestEpoch()).isEqualTo(EPOCH);
        assertThat(log.logEndOffset()).isEqualTo(6);
    }

    @Test
    void theJournalRepairsAChangedEpochAfterAKill() {
        for (int batch = 1; batch < BATCHES - 1; batch++) {
            for (int bit = 12 * 8; bit < 16 * 8; bit++) {
                fill();
                flip(batch, bit);
                PartitionLog log = load();
                assertThat(Logs.values(log, 0, 2 * BATCHES, 1 << 20)).hasSize(2 * BATCHES);
                assertThat(List.of(log.latestEpoch(), log.epochAt(2L * batch)))
                        .as("batch %d, bit %d", batch, bit)
                        .containsOnly(EPOCH);
            }
        }
    }

    @Test
    void aChangedEpochOfTheLastBatchIsFoundAfterACleanStop() {
        for (int bit = 12 * 8; bit < 16 * 8; bit++) {
            fill();
            shard.close();
            flip(BATCHES - 1, bit);
            assertThat(load().isCorrupt()).as("bit %d", bit).isTrue();
        }
    }

    private static ByteBuffer batch() {
        return Batches.of(1, "a", "b");
    }

    private void fill() {
        disk = new SimDisk();
        open();
        PartitionLog log = shard.create(PARTITION, new Uuid(1, 1), LogConfig.DEFAULT, 0);
        for (int i = 0; i < BATCHES; i++) {
            log.append(batch(), EPOCH, AppendOrigin.CLIENT, TransactionTerms.NONE, 0);
            Logs.commit(shard);
            if (i == 0) {
                Logs.sync(shard, shard.backgroundTicket()); // creates the journal, which takes the other batches
            }
        }
    }

    private void flip(int batch, int bit) {
        DiskFile file = disk.open(DIRECTORY.resolve("t-0/00000000000000000000.log"), Disk.OpenMode.WRITE);
        long position = (long) batch * BATCH_BYTES + bit / 8;
        ByteBuffer one = ByteBuffer.allocate(1);
        file.read(one, position);
        one.put(0, (byte) (one.get(0) ^ (1 << (bit % 8))));
        file.write(new ByteBuffer[] {one.rewind()}, 1, position);
        file.close();
    }

    private PartitionLog load() {
        open();
        PartitionLog log = shard.partition(PARTITION).orElseThrow();
        try {
            log.latestEpoch();
        } catch (StorageException e) {
            assertThat(e.kind()).isEqualTo(StorageException.Kind.CORRUPT);
        }
        return log;
    }

    private void open() {
        var config = new ShardLogConfig(
                0, 8, 9, 0, 60_000, ProducerLimits.DEFAULT, new JournalPolicy(16_000, 500, 900, 2), FileRoom.DEFAULT);
        shard = ShardLog.open(
                LogDirectories.open(disk, List.of(DIRECTORY)), config, partition -> true, LogConfig.DEFAULT, 0);
    }
}
