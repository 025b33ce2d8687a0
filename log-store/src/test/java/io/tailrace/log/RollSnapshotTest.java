// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static io.tailrace.log.Logs.SMALL;
import static io.tailrace.log.Logs.append;
import static io.tailrace.log.Logs.commit;
import static io.tailrace.log.Logs.sync;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The producer snapshot of a roll is synced in the background, and a power cut before that loses no producer. */
class RollSnapshotTest {

    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final Path ROOT = Path.of("/data");
    private static final int POWER_CUTS = 50;

    private final SimDisk disk = new SimDisk();
    private final ShardLog shard = Logs.open(disk, ROOT, SMALL);
    private final PartitionLog log = shard.create(T0, new Uuid(1, 2), SMALL, 0);

    @BeforeEach
    void writeOneIdempotentBatch() {
        append(log, idempotentBatch(0));
        commit(shard);
    }

    @Test
    void noAppendWaitsForTheSnapshot() {
        sync(shard, roll()); // the first roll also writes the leader epochs

        SyncTicket ticket = roll();

        assertThat(ticket.fileCount()).as("two segments and two indexes").isEqualTo(4);
    }

    @Test
    void recoveryRebuildsASnapshotThatWasNotSynced() {
        sync(shard, roll());

        assertRetryIsDetectedAfterPowerCuts();
    }

    @Test
    void retentionSyncsTheSnapshotBeforeItDeletesSegments() {
        sync(shard, roll());
        long rolledAt = log.logEndOffset() - 1;

        assertThat(log.deleteOldSegments(new LogConfig.RetentionConfig(true, -1, 0), 0, rolledAt))
                .isOne();
        commit(shard);
        shard.tick(1_000_000);
        commit(shard);

        assertRetryIsDetectedAfterPowerCuts();
    }

    @Test
    void aSnapshotAboveTheRecoveryPointStillTellsOfDeletedBatches() {
        sync(shard, roll());
        long rolledAt = log.logEndOffset() - 1;

        assertThat(log.deleteOldSegments(new LogConfig.RetentionConfig(true, -1, 0), 0, rolledAt))
                .isOne();
        append(log, Batches.of(0, "after the checkpoint"));
        commit(shard);

        assertRetryIsDetectedAfterPowerCuts();
    }

    @Test
    void aSnapshotBelowRemovedSegmentsIsIgnored() {
        sync(shard, roll());
        sync(shard, shard.backgroundTicket());
        append(log, idempotentBatch(1));
        sync(shard, roll());
        sync(shard, shard.backgroundTicket());

        SimDisk crashed = disk.afterCrash(new Random(0));
        Path directory = ROOT.resolve("t-0");
        crashed.list(directory).stream()
                .filter(name -> name.endsWith(".log"))
                .sorted()
                .limit(2)
                .forEach(name -> crashed.delete(directory.resolve(name)));
        PartitionLog found = Logs.open(crashed, ROOT, SMALL).partition(T0).orElseThrow();

        assertThat(append(found, idempotentBatch(1))).isInstanceOf(AppendResult.Duplicate.class);
    }

    @Test
    void unsyncedSnapshotsDoNotDisplaceADurableOne() {
        sync(shard, roll());
        sync(shard, shard.backgroundTicket());
        String durable = snapshots().getFirst();

        for (int i = 0; i < 6; i++) {
            sync(shard, roll());
        }

        assertThat(snapshots()).hasSize(2).contains(durable);
    }

    /** Appends until the log rolls, and returns the ticket of that turn. */
    private SyncTicket roll() {
        List<String> before = snapshots();
        while (true) {
            append(log, Batches.of(0, "x".repeat(100)));
            SyncTicket ticket = shard.endTurn(0).ticket();
            if (!snapshots().equals(before)) {
                return ticket;
            }
            sync(shard, ticket);
        }
    }

    private List<String> snapshots() {
        return disk.list(ROOT.resolve("t-0")).stream()
                .filter(name -> name.endsWith(".snapshot"))
                .toList();
    }

    private void assertRetryIsDetectedAfterPowerCuts() {
        for (int seed = 0; seed < POWER_CUTS; seed++) {
            PartitionLog found = Logs.open(disk.afterCrash(new Random(seed)), ROOT, SMALL)
                    .partition(T0)
                    .orElseThrow();

            assertThat(append(found, idempotentBatch(0)))
                    .as("seed %d", seed)
                    .isInstanceOf(AppendResult.Duplicate.class);
        }
    }

    private static ByteBuffer idempotentBatch(int sequence) {
        return Batches.idempotent(7, 0, sequence, Batches.record(0, null, "value"));
    }
}
