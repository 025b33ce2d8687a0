// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static io.tailrace.log.Logs.append;
import static io.tailrace.log.Logs.commit;
import static io.tailrace.log.Logs.values;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.RealDisk;
import io.tailrace.log.journal.JournalPolicy;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.segment.FileRoom;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files that are longer than their logs, and when they are not. */
class PreallocatedLogsTest {

    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final int MOST = 256;

    @TempDir
    Path directory;

    @Test
    void aBusyLogHasRoomAndAnIdleOneGivesItBack() throws IOException {
        ShardLog shard = open();
        PartitionLog log = shard.create(T0, new Uuid(1, 2), Logs.SMALL, 0);
        write(shard, log, 5);
        shard.tick(1);
        write(shard, log, 1);

        assertThat(fileBytes()).isGreaterThan(log.sizeBytes()).isLessThanOrEqualTo(log.sizeBytes() + MOST);
        shard.tick(2);
        assertThat(fileBytes()).as("written to since the last look").isGreaterThan(log.sizeBytes());
        shard.tick(3);
        assertThat(fileBytes()).isEqualTo(log.sizeBytes());

        write(shard, log, 1);
        assertThat(values(log, 0, 7, 1 << 20)).hasSize(7);
        shard.close();
    }

    @Test
    void sealedSegmentsAndClosedLogsHaveNone() throws IOException {
        ShardLog shard = open();
        PartitionLog log = shard.create(T0, new Uuid(1, 2), Logs.SMALL, 0);
        write(shard, log, 60);
        long bytes = log.sizeBytes();
        shard.close();

        assertThat(segments()).hasSizeGreaterThan(3);
        assertThat(fileBytes()).isEqualTo(bytes);
    }

    @Test
    void aCrashLeavesRoomThatTheNextStartCuts() throws IOException {
        ShardLog shard = open();
        PartitionLog log = shard.create(T0, new Uuid(1, 2), Logs.SMALL, 0);
        write(shard, log, 5);
        assertThat(fileBytes()).isGreaterThan(log.sizeBytes());

        ShardLog again = open();
        PartitionLog found = again.partition(T0).orElseThrow();
        assertThat(values(found, 0, 5, 1 << 20)).hasSize(5);
        assertThat(fileBytes()).isEqualTo(found.sizeBytes());
        again.close();
    }

    @Test
    void aSegmentThatIsSyncedAfterEachWriteGetsNoZeros() throws IOException {
        ShardLog shard = open(JournalPolicy.OFF);
        PartitionLog log = shard.create(T0, new Uuid(1, 2), Logs.SMALL, 0);
        for (int i = 0; i < 10; i++) {
            write(shard, log, 1);
            assertThat(fileBytes()).isEqualTo(log.sizeBytes());
        }
        shard.close();
    }

    private ShardLog open() {
        return open(new JournalPolicy(1 << 16, 500, 900, 2));
    }

    private ShardLog open(JournalPolicy journal) {
        var config = new ShardLogConfig(0, 9, 9, 0, 60_000, ProducerLimits.DEFAULT, journal, new FileRoom(16, MOST));
        return ShardLog.open(
                LogDirectories.open(new RealDisk(), List.of(directory)), config, partition -> true, Logs.SMALL, 0);
    }

    private static void write(ShardLog shard, PartitionLog log, int batches) {
        for (int i = 0; i < batches; i++) {
            append(log, Batches.of(i, "value-" + i));
            commit(shard);
            Logs.sync(shard, shard.backgroundTicket()); // creates the journal
        }
    }

    private long fileBytes() throws IOException {
        long bytes = 0;
        for (Path file : segments()) {
            bytes += Files.size(file);
        }
        return bytes;
    }

    private List<Path> segments() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("t-0"))) {
            return files.filter(file -> file.toString().endsWith(".log")).toList();
        }
    }
}
