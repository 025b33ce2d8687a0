// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.log.txn.AbortedTransaction;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/**
 * The log has one record in each batch, and a new leader epoch at every third offset. A transaction has the offsets 1
 * and 7, and is aborted at 8. The replica under test began at offset 6.
 */
final class LogPrefixTest {
    private static final Path DIRECTORY = Path.of("/data");
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final int END = 10;
    private static final List<AbortedTransaction> ABORTED = List.of(new AbortedTransaction(7, 1, 8, 0));

    private SimDisk disk = new SimDisk();
    private ShardLog shard = Logs.open(disk, DIRECTORY, LogConfig.DEFAULT);

    @Test
    void aLogGetsItsEarlierRecordsEpochsAndAbortedTransactions() {
        PartitionLog log = fill();

        assertThat(prepend(log, 4, 8, 0)).isEqualTo(LogPrefix.Outcome.PREPENDED);
        assertThat(prepend(log, 0, 4, 0)).isEqualTo(LogPrefix.Outcome.PREPENDED);
        assertThat(log.isStartDurable()).isFalse();
        Logs.commit(shard);

        assertThat(log.isStartDurable()).isTrue();
        assertThat(log.logStartOffset()).isZero();
        check(log);
        check(reopen(disk.afterCrash(new Random(1))));
        assertThat(shard.partition(PARTITION).orElseThrow().logStartOffset()).isZero();
    }

    @Test
    void aPowerCutAtAnyStepLeavesAWholeLogThatCanContinue() {
        for (int step = 1; ; step++) {
            disk = new SimDisk();
            shard = Logs.open(disk, DIRECTORY, LogConfig.DEFAULT);
            PartitionLog log = fill();
            disk.crashAt(disk.operations() + step);
            try {
                prepend(log, 4, 8, 0);
                Logs.commit(shard);
                prepend(log, 0, 4, 0);
                Logs.commit(shard);
                assertThat(step).isGreaterThan(10);
                return;
            } catch (SimDisk.PowerCut cut) {
                for (int seed = 0; seed < 5; seed++) {
                    log = reopen(disk.afterCrash(new Random(31L * step + seed)));
                    check(log);
                    TieredSegments.deleteUploaded(log, log.logStartOffset(), END, 0);
                    while (log.logStartOffset() > 0) {
                        int from = log.logStartOffset() > 4 ? 4 : 0;
                        assertThat(prepend(log, from, from + 4, 0)).isEqualTo(LogPrefix.Outcome.PREPENDED);
                    }
                    check(log);
                }
            }
        }
    }

    @Test
    void deletedRecordsStayDeleted() {
        PartitionLog log = fill();

        assertThat(prepend(log, 4, 8, 6)).isEqualTo(LogPrefix.Outcome.OUTDATED);
        assertThat(prepend(log, 4, 8, 5)).isEqualTo(LogPrefix.Outcome.PREPENDED);

        assertThat(log.logStartOffset()).isEqualTo(5);
        check(log);
    }

    @Test
    void aStartInsideTheFirstSegmentMovesBackOnlyOverTheSameRecords() {
        PartitionLog log = fill();
        log.advanceLogStart(7);
        LogPrefix other = LogPrefix.of(log).orElseThrow();
        other.begin(6, List.of(), 1);
        other.append(Batches.at(6, 2, Batches.record(1, null, "another")));
        other.finish();
        assertThat(other.prependTo(log, 0)).isEqualTo(LogPrefix.Outcome.DIVERGED);
        other.discard();

        assertThat(prepend(log, 4, 8, 0)).isEqualTo(LogPrefix.Outcome.PREPENDED);
        assertThat(log.logStartOffset()).isEqualTo(4);
        check(log);
    }

    private static ByteBuffer batch(int offset) {
        var record = Batches.record(Batches.TIMESTAMP + offset, null, "v" + offset);
        ByteBuffer batch =
                switch (offset) {
                    case 1, 7 -> Batches.transactional(7, 0, offset / 7, record);
                    case 8 -> Batches.marker(7, 0, true, 0);
                    default -> Batches.at(offset, 0, record);
                };
        Batches.view(batch, offset).setPartitionLeaderEpoch(offset / 3);
        return batch;
    }

    private PartitionLog fill() {
        PartitionLog log = shard.create(PARTITION, new Uuid(1, 1), LogConfig.DEFAULT, 0);
        log.truncateFullyAndStartAt(6);
        for (int offset = 6; offset < END; offset++) {
            log.append(batch(offset), offset / 3, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0);
            Logs.commit(shard);
        }
        return log;
    }

    private PartitionLog reopen(SimDisk after) {
        shard = Logs.open(after, DIRECTORY, LogConfig.DEFAULT);
        return shard.partition(PARTITION).orElseThrow();
    }

    private static LogPrefix.Outcome prepend(PartitionLog log, int from, int to, long minStartOffset) {
        LogPrefix prefix = LogPrefix.of(log).orElseThrow();
        prefix.begin(from, ABORTED, 2);
        for (int offset = from; offset < to; offset++) {
            ByteBuffer batch = batch(offset);
            prefix.append(batch.slice(0, 64));
            prefix.append(batch.slice(64, batch.limit() - 64));
        }
        prefix.finish();
        LogPrefix.Outcome outcome = prefix.prependTo(log, minStartOffset);
        prefix.discard();
        return outcome;
    }

    private static void check(PartitionLog log) {
        int start = (int) log.logStartOffset();
        assertThat(log.logEndOffset()).isEqualTo(END);
        List<String> expected = new ArrayList<>();
        for (int offset = start; offset < 8; offset++) {
            expected.add("v" + offset);
            assertThat(log.epochAt(offset)).as("the epoch at %d", offset).isEqualTo(offset / 3);
            assertThat(log.offsetForTimestamp(Batches.TIMESTAMP + offset, END)
                            .orElseThrow()
                            .offset())
                    .isEqualTo(offset);
        }
        assertThat(Logs.values(log, start, 8, 1 << 20)).isEqualTo(expected);
        assertThat(log.abortedTransactions(start, END))
                .singleElement()
                .matches(it -> it.lastOffset() == 8 && it.firstOffset() <= (start <= 1 ? 1 : 7));
        if (start <= 1) {
            assertThat(log.abortedTransactions(1, 2)).hasSize(1);
        }
    }
}
