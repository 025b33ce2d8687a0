// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.log.txn.AbortedTransaction;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Prepends the records of attached topics, and of topics that were once compacted. The log begins at offset 4. */
final class LogPrefixEdgesTest {
    private static final Path DIRECTORY = Path.of("/data");
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final int START = 4;

    private final SimDisk disk = new SimDisk();
    private final ShardLog shard = Logs.open(disk, DIRECTORY, LogConfig.DEFAULT);

    @Test
    void findsATransactionWhoseMarkerWasLost() {
        PartitionLog log = log(plain(), marker(8));
        LogPrefix prefix = prefix(log, 0, List.of(), data(7), marker(7), data(7), data(8));

        assertThat(prefix.lastUnfinishedOffset(log, 0, 6)).hasValue(2);
        assertThat(prefix.lastUnfinishedOffset(log, 2, 6)).hasValue(2);
        assertThat(prefix.lastUnfinishedOffset(log, 3, 6)).as("it is deleted").isEmpty();
    }

    @Test
    void findsTheMarkersInThePrefixAndInLaterSegments() {
        PartitionLog log = log(marker(8));
        assertThat(prefix(log, 3, List.of(), plain()).prependTo(log, 0)).isEqualTo(LogPrefix.Outcome.PREPENDED);

        assertThat(prefix(log, 0, List.of(), data(7), data(8), marker(7)).lastUnfinishedOffset(log, 0, 5))
                .isEmpty();
    }

    @Test
    void aLostMarkerDoesNotHideTheAbortThatGotItsOffset() {
        PartitionLog log = log(data(8), marker(8));
        LogPrefix prefix = prefix(log, 3, List.of(new AbortedTransaction(7, 1, 5, 0)), plain());
        assertThat(prefix.prependTo(log, 0)).isEqualTo(LogPrefix.Outcome.PREPENDED);

        assertThat(log.abortedTransactions(3, 6))
                .extracting(AbortedTransaction::producerId)
                .contains(8L);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void offsetsThatCompactionHasRemovedAreNoMissingSegment(int batches) {
        PartitionLog log = log(plain());
        LogPrefix prefix = batches == 0 ? prefix(log, 0, List.of()) : prefix(log, 0, List.of(), plain(), plain());
        assertThat(prefix.prependTo(log, 0)).isEqualTo(LogPrefix.Outcome.PREPENDED);
        Logs.commit(shard);

        PartitionLog reopened = Logs.open(disk.afterCrash(new Random(1)), DIRECTORY, LogConfig.DEFAULT)
                .partition(PARTITION)
                .orElseThrow();
        assertThat(reopened.logStartOffset()).isZero();
        assertThat(MissingSegments.holeEnd(reopened, START - 1)).isEqualTo(MissingSegments.NONE);
        assertThat(Logs.values(reopened, 0, batches, 1 << 20)).hasSize(batches);
        assertThat(Logs.values(reopened, START, START + 1, 1 << 20)).containsExactly("v");
    }

    private static ByteBuffer plain() {
        return Batches.of(Batches.TIMESTAMP, "v");
    }

    private static ByteBuffer data(long producerId) {
        return Batches.transactional(producerId, 0, 0, 1);
    }

    private static ByteBuffer marker(long producerId) {
        return Batches.marker(producerId, 0, true, 0);
    }

    private static ByteBuffer at(long offset, ByteBuffer batch) {
        Batches.view(batch, offset).setPartitionLeaderEpoch(0);
        return batch;
    }

    private PartitionLog log(ByteBuffer... batches) {
        PartitionLog log = shard.create(PARTITION, new Uuid(1, 1), LogConfig.DEFAULT, 0);
        log.truncateFullyAndStartAt(START);
        for (int i = 0; i < batches.length; i++) {
            log.append(at(START + i, batches[i]), 0, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0);
            Logs.commit(shard);
        }
        return log;
    }

    private static LogPrefix prefix(
            PartitionLog log, long from, List<AbortedTransaction> aborted, ByteBuffer... batches) {
        LogPrefix prefix = LogPrefix.of(log).orElseThrow();
        prefix.begin(from, aborted, 1);
        for (int i = 0; i < batches.length; i++) {
            prefix.append(at(from + i, batches[i]));
        }
        prefix.finish();
        return prefix;
    }
}
