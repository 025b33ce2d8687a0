// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.disk.StorageException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class WriteBackTest {

    private static final LogConfig UNSYNCED = LogConfig.from(Map.of("flush.messages", "" + Long.MAX_VALUE));
    private static final int BATCHES_IN_A_PIECE = 8;
    private static final String VALUE = "x".repeat(WriteBack.PIECE_BYTES / BATCHES_IN_A_PIECE);

    private final SimDisk disk = new SimDisk();
    private final ShardLog shard = Logs.open(disk, Path.of("/data"), UNSYNCED);
    private final PartitionLog log = create(0);

    @Test
    void syncsALogInTheBackgroundOncePerPiece() {
        for (int piece = 0; piece < 2; piece++) {
            write(log, BATCHES_IN_A_PIECE - 1);
            assertThat(shard.backgroundTicket().isEmpty()).isTrue();
            write(log, 1);

            long before = disk.syncs();
            Logs.sync(shard, shard.backgroundTicket());
            assertThat(disk.syncs()).isGreaterThan(before);
        }
        assertThat(log.state().syncs().syncedEndOffset())
                .as("a write-back makes no promise")
                .isZero();
    }

    @Test
    void takesOneLogAtATime() {
        write(log, BATCHES_IN_A_PIECE);
        write(create(1), BATCHES_IN_A_PIECE);

        int tickets = 0;
        for (SyncTicket next = shard.backgroundTicket(); !next.isEmpty(); next = shard.backgroundTicket()) {
            Logs.sync(shard, next);
            tickets++;
        }
        assertThat(tickets).isEqualTo(2);
    }

    @Test
    void skipsADeletedLog() {
        write(log, BATCHES_IN_A_PIECE);
        shard.delete(log.topicPartition());

        assertThat(shard.backgroundTicket().isEmpty()).isTrue();
    }

    @Test
    void aCleanStopStillSyncsEverything() {
        write(log, BATCHES_IN_A_PIECE);
        Logs.sync(shard, shard.backgroundTicket());
        write(log, 1);
        shard.close();

        ShardLog reopened = Logs.open(disk.afterCrash(new Random(1)), Path.of("/data"), UNSYNCED);
        assertThat(reopened.partitions()).singleElement().returns(BATCHES_IN_A_PIECE + 1L, PartitionLog::logEndOffset);
    }

    @Test
    void aFailedWriteBackTakesTheLogOffline() {
        write(log, BATCHES_IN_A_PIECE);
        SyncTicket ticket = shard.backgroundTicket();
        disk.failSyncs(1);

        assertThatThrownBy(ticket::sync)
                .isInstanceOfSatisfying(StorageException.class, failure -> shard.onSyncFailed(ticket, failure));
        assertThat(log.isOnline()).isFalse();
    }

    private PartitionLog create(int partition) {
        return shard.create(new TopicPartition("t", partition), new Uuid(1, 1), UNSYNCED, 0);
    }

    private void write(PartitionLog to, int batches) {
        for (int batch = 0; batch < batches; batch++) {
            Logs.append(to, Batches.of(1, VALUE));
            Logs.sync(shard, shard.endTurn(0).ticket());
        }
    }
}
