// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static io.tailrace.log.Logs.append;
import static io.tailrace.log.Logs.commit;
import static io.tailrace.log.Logs.values;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.epoch.EpochEnd;
import io.tailrace.log.journal.JournalPolicy;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.log.segment.FileRoom;
import io.tailrace.log.txn.AbortedTransaction;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

/** An unused log leaves the memory, and comes back. */
class UnloadedLogTest {

    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final Uuid ID = new Uuid(1, 2);
    private static final Path ROOT = Path.of("/data");
    private static final long PRODUCER = 7;

    private SimDisk disk = new SimDisk();
    private ShardLog shard = open(JournalPolicy.OFF);
    private PartitionLog log = shard.create(T0, ID, Logs.SMALL, 0);

    @Test
    void comesBackWithAllThatItHad() {
        log.startEpoch(3);
        for (int i = 0; i < 40; i++) {
            write(i * 2, 2);
        }
        log.startEpoch(5);
        commit(shard);
        rest();

        assertThat(log.logEndOffset()).isEqualTo(80);
        assertThat(write(78, 2)).isInstanceOfSatisfying(AppendResult.Duplicate.class, it -> assertThat(it.baseOffset())
                .isEqualTo(78));
        assertThat(log.isInMemory()).isTrue();
        assertThat(write(80, 1)).isInstanceOf(AppendResult.Appended.class);
        commit(shard);
        assertThat(values(log, 0, 81, 300)).hasSize(81);
        assertThat(log.epochEnd(3)).isEqualTo(new EpochEnd(3, 80));
        assertThat(log.latestEpoch()).isEqualTo(5);
    }

    /** They are sent again when an answer was lost, and must not be there twice then. */
    @Test
    void knowsABatchOfOldRecordsAlsoLater() {
        long nowMs = Batches.TIMESTAMP;
        ByteBuffer batch = Batches.idempotent(PRODUCER, 0, 0, Batches.record(0, null, "copied from an old topic"));
        Supplier<AppendResult> append = () ->
                log.append(Batches.direct(batch.duplicate()), 0, AppendOrigin.CLIENT, TransactionTerms.NONE, nowMs);
        disk.allModifiedMs(nowMs);
        assertThat(append.get()).isInstanceOf(AppendResult.Appended.class);
        Logs.sync(shard, shard.endTurn(nowMs).ticket());

        log.expireProducers(nowMs);
        assertThat(append.get()).as("in use").isInstanceOf(AppendResult.Duplicate.class);

        shard.restIdle(nowMs, rested -> {});
        assertThat(log.isInMemory()).isFalse();
        assertThat(append.get()).as("after a rest").isInstanceOf(AppendResult.Duplicate.class);

        shard.close();
        shard = ShardLog.open(
                LogDirectories.open(disk, List.of(ROOT)), ShardLogConfig.of(0), all -> true, Logs.SMALL, nowMs);
        log = shard.partition(T0).orElseThrow();
        assertThat(append.get()).as("after a restart").isInstanceOf(AppendResult.Duplicate.class);
    }

    @Test
    void answersAReaderAtTheEndWithoutLoadingTheLog() {
        log.startEpoch(3);
        write(0, 2);
        rest();

        assertThat(log.latestEpoch()).isEqualTo(3);
        assertThat(log.epochEnd(3)).isEqualTo(new EpochEnd(3, 2));
        assertThat(log.epochAt(0)).isEqualTo(3);
        assertThat(log.lastStableOffset(2)).isEqualTo(2);
        assertThat(log.durableEndOffset()).isEqualTo(2);
        log.startEpoch(3);
        assertThat(log.latestEpoch()).isEqualTo(3);
        assertThat(log.isInMemory()).isFalse();

        log.startEpoch(4);
        assertThat(log.latestEpoch()).as("a new leader").isEqualTo(4);
        assertThat(log.epochEnd(3)).isEqualTo(new EpochEnd(3, 2));
        assertThat(log.isInMemory()).isFalse();
        shard.close();
        shard = open(JournalPolicy.OFF);
        log = shard.partition(T0).orElseThrow();
        assertThat(log.latestEpoch()).as("after a restart").isEqualTo(4);
    }

    @Test
    void staysWhileATransactionIsNotDecidedEverywhere() {
        log.append(Batches.transactional(PRODUCER, 0, 0, 2), 0, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0);
        commit(shard);
        assertThat(leaves()).as("open").isFalse();

        ByteBuffer marker = Batches.marker(PRODUCER, 0, true, 1);
        marker.putLong(0, 2);
        log.append(marker, 0, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0);
        commit(shard);
        assertThat(log.lastStableOffset(2)).isZero();
        assertThat(leaves()).as("its marker is not replicated").isFalse();

        log.onHighWatermark(3);
        assertThat(leaves()).isTrue();
        assertThat(log.abortedTransactions(0, 3))
                .extracting(AbortedTransaction::firstOffset)
                .containsExactly(0L);
    }

    @Test
    void staysWhileAVerificationIsUnderWay() {
        log.producers().beginVerification(PRODUCER, (short) 0, 0, 0);

        assertThat(leaves()).isFalse();
    }

    @Test
    void staysWhileItIsWrittenOrSynced() {
        append(log, Batches.of(0, "a"));
        assertThat(leaves()).as("staged").isFalse();

        SyncTicket ticket = shard.endTurn(0).ticket();
        assertThat(leaves()).as("in a ticket").isFalse();

        Logs.sync(shard, ticket);
        assertThat(leaves()).isTrue();
    }

    @Test
    void recordsThatOnlyTheJournalHasStayDurable() {
        shard.close();
        shard = open(new JournalPolicy(4000, 500, 900, 1));
        log = shard.partition(T0).orElseThrow();
        write(0, 1);
        commit(shard);
        Logs.sync(shard, shard.backgroundTicket()); // makes the journal's files
        write(1, 1);
        commit(shard);
        rest();

        assertThat(log.durableEndOffset()).isEqualTo(2);
        assertThat(stage(2, 1)).isInstanceOf(AppendResult.Appended.class);
        SyncTicket ticket = shard.endTurn(0).ticket();
        assertThat(ticket.fileCount()).as("the journal alone").isEqualTo(1);
        Logs.sync(shard, ticket);
        rest();

        disk = disk.afterCrash(new Random(3));
        shard = open(JournalPolicy.OFF);
        log = shard.partition(T0).orElseThrow();
        assertThat(log.logEndOffset()).isEqualTo(3);
        assertThat(write(2, 1)).isInstanceOf(AppendResult.Duplicate.class);
    }

    @Test
    void manyLogsThatOnlyTheJournalHasAreSyncedFewAtATime() {
        shard.close();
        ShardLogConfig config = new ShardLogConfig(
                0, 3, 0, 0, 60_000, ProducerLimits.DEFAULT, new JournalPolicy(4000, 500, 900, 1), FileRoom.DEFAULT);
        shard = ShardLog.open(LogDirectories.open(disk, List.of(ROOT)), config, all -> true, Logs.SMALL, 0);
        log = shard.partition(T0).orElseThrow();
        write(0, 1);
        commit(shard);
        Logs.sync(shard, shard.backgroundTicket()); // makes the journal's files
        int most = 0;
        for (int p = 1; p < 200; p++) {
            PartitionLog other = shard.create(new TopicPartition("t", p), ID, Logs.SMALL, 0);
            append(other, Batches.of(0, "a"));
            commit(shard);
            SyncTicket ticket = shard.backgroundTicket();
            most = Math.max(most, ticket.fileCount());
            Logs.sync(shard, ticket);
        }

        assertThat(most).as("so many files are open at once").isEqualTo(3);

        shard.close();
        shard = open(JournalPolicy.OFF);
        assertThat(shard.partitions()).allMatch(it -> it.logEndOffset() == 1);
    }

    @Test
    void aCleanStopKeepsItsProducerStates() {
        write(0, 2);
        commit(shard);
        rest();
        shard.close();
        shard = open(JournalPolicy.OFF);
        log = shard.partition(T0).orElseThrow();

        assertThat(disk.list(ROOT.resolve("t-0"))).contains("00000000000000000002.snapshot");
        assertThat(write(0, 2)).isInstanceOf(AppendResult.Duplicate.class);
    }

    @Test
    void aCompactedLogIsLoadedForTheCleanerOnceAndThenEachHour() {
        log.updateConfig(LogConfig.from(Map.of(
                TopicSettings.INTERNAL_SEGMENT_BYTES,
                "1000",
                "cleanup.policy",
                "compact",
                "min.compaction.lag.ms",
                "1")));
        for (int i = 0; i < 30; i++) {
            append(log, Batches.plain(CompressionType.NONE, Batches.record(0, "key", "x".repeat(100))));
            commit(shard);
        }
        shard.close();
        shard = open(JournalPolicy.OFF);
        PartitionLog again = shard.partition(T0).orElseThrow();
        again.updateConfig(log.config());
        log = again;

        assertThat(log.isInMemory()).isFalse();
        assertThat(log.mayBeDirty(10)).as("never looked at since the start").isTrue();
        assertThat(log.dirtyRatio(30, 10)).isPresent();
        rest();
        assertThat(log.mayBeDirty(20)).as("known").isFalse();
        assertThat(log.mayBeDirty(3_600_010)).as("an hour later").isTrue();
    }

    private AppendResult write(int sequence, int records) {
        AppendResult result = stage(sequence, records);
        commit(shard);
        return result;
    }

    private AppendResult stage(int sequence, int records) {
        SimpleRecord[] all = new SimpleRecord[records];
        Arrays.fill(all, Batches.record(0, null, "value"));
        return append(log, Batches.direct(Batches.idempotent(PRODUCER, 0, sequence, all)));
    }

    private void rest() {
        assertThat(leaves()).isTrue();
        assertThat(log.isInMemory()).isFalse();
    }

    /** Whether the log leaves the memory, which keeps none that can go. */
    private boolean leaves() {
        List<PartitionLog> rested = new ArrayList<>();
        shard.restIdle(0, rested::add);
        return rested.contains(log);
    }

    private ShardLog open(JournalPolicy journal) {
        ShardLogConfig config =
                new ShardLogConfig(0, 9, 0, 0, 60_000, ProducerLimits.DEFAULT, journal, FileRoom.DEFAULT);
        return ShardLog.open(LogDirectories.open(disk, List.of(ROOT)), config, all -> true, Logs.SMALL, 0);
    }
}
