// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import java.nio.file.Path;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class DeferredSyncsTest {

    private static final Path DATA = Path.of("/data");

    /** Too large for the journal. */
    private static final String LARGE = "x".repeat(100_000);

    private final SimDisk disk = new SimDisk();
    private final ShardLog shard = Logs.open(disk, DATA, LogConfig.DEFAULT);
    private final PartitionLog log = shard.create(new TopicPartition("t", 0), new Uuid(1, 2), LogConfig.DEFAULT, 0);

    @BeforeEach
    void defer() {
        append("first");
        Logs.commit(shard);
        Logs.sync(shard, shard.backgroundTicket()); // creates the journal's file
        log.deferSyncs(true);
    }

    @Test
    void syncsAfter100Milliseconds() {
        append(LARGE);
        Logs.commit(shard);
        Logs.sync(shard, shard.endTurn(99).ticket());
        assertThat(log.durableEndOffset()).isEqualTo(1);

        Logs.sync(shard, shard.endTurn(100).ticket());
        assertDurable(2);
    }

    @Test
    void theNextTicketCoversTheLogWhenItStopsDeferring() {
        append(LARGE);
        Logs.commit(shard);
        SyncTicket out = shard.endTurn(100).ticket();

        log.deferSyncs(false);
        Logs.sync(shard, out);

        assertThat(shard.endTurn(100).ticket().logs()).containsExactly(log);
    }

    @Test
    void theJournalPromisesNoDeferredWrite() {
        append("journaled");
        SyncTicket out = shard.endTurn(0).ticket();
        assertThat(out.isEmpty()).as("the journal syncs at once").isFalse();
        append("journaled during a sync");
        assertThat(shard.endTurn(0).ticket().isEmpty()).isTrue();
        append(LARGE);
        assertThat(shard.endTurn(0).ticket().isEmpty()).isTrue();
        Logs.sync(shard, out);
        Logs.commit(shard);

        assertDurable(4);
    }

    private void append(String value) {
        assertThat(Logs.append(log, Batches.of(0, value))).isInstanceOf(AppendResult.Appended.class);
    }

    private void assertDurable(long end) {
        assertThat(log.durableEndOffset()).isEqualTo(end);
        for (int seed = 0; seed < 10; seed++) {
            ShardLog reopened = Logs.open(disk.afterCrash(new Random(seed)), DATA, LogConfig.DEFAULT);
            assertThat(reopened.partitions()).singleElement().returns(end, PartitionLog::logEndOffset);
        }
    }
}
