// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.OwnFiles;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.journal.JournalPolicy;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.segment.FileRoom;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** A node starts with one shard after it had three. */
class FewerShardsTest {

    private static final Path ROOT = Path.of("/data");

    private SimDisk disk = new SimDisk();

    @Test
    void theJournalsOfOtherShardsGoAfterACleanStop() {
        writeWithThreeShards().forEach(ShardLog::close);
        open(3).forEach(ShardLog::close);
        assertThat(journalFiles()).hasSize(6);

        open(1);

        assertThat(journalFiles()).hasSize(2);
    }

    @Test
    void afterACrashTheyGoWhenTheirRecordsAreInSyncedSegments() {
        writeWithThreeShards();
        disk = disk.afterCrash(new Random(1));

        ShardLog shard = open(1).getFirst();
        assertThat(shard.partitions()).hasSize(3).allMatch(log -> log.logEndOffset() == 2);
        assertThat(journalFiles()).hasSize(6);
        Logs.sync(shard, shard.backgroundTicket());

        assertThat(journalFiles()).hasSize(2);
        disk = disk.afterCrash(new Random(2));
        assertThat(open(1).getFirst().partitions()).hasSize(3).allMatch(log -> log.logEndOffset() == 2);
    }

    private List<ShardLog> writeWithThreeShards() {
        List<ShardLog> shards = open(3);
        for (int i = 0; i < shards.size(); i++) {
            ShardLog shard = shards.get(i);
            PartitionLog log = shard.create(new TopicPartition("t", i), new Uuid(1, 1), Logs.SMALL, 0);
            for (String value : List.of("creates the journal", "is journaled")) {
                Logs.append(log, Batches.of(0, value));
                Logs.commit(shard);
                Logs.sync(shard, shard.backgroundTicket());
            }
        }
        return shards;
    }

    private List<ShardLog> open(int count) {
        LogDirectories directories = LogDirectories.open(disk, List.of(ROOT), count);
        JournalPolicy journal = new JournalPolicy(4000, 500, 900, 2);
        return IntStream.range(0, count)
                .mapToObj(shard -> ShardLog.open(
                        directories,
                        new ShardLogConfig(
                                shard, 30, 10, 0, 200, ProducerLimits.DEFAULT, journal, new FileRoom(4, 512)),
                        partition -> partition.partition() % count == shard,
                        Logs.SMALL,
                        0))
                .toList();
    }

    private List<String> journalFiles() {
        return OwnFiles.JOURNAL.list(disk, ROOT);
    }
}
