// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.journal.JournalPolicy;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.log.segment.FileRoom;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Fills the disk at each step of a change. The log must stay online, and be as before the change or as after it. */
class FullDiskTest {

    private static final Path ROOT = Path.of("/data");
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final long NEXT_YEAR_MS = Batches.TIMESTAMP + 365 * 86_400_000L;

    enum Change {
        APPEND(it -> it.appendTransactions(1)),
        APPEND_WITH_ROLLS(it -> it.appendTransactions(12)),
        TRUNCATE_LAST_BATCH(it -> it.log.truncateTo(58)),
        TRUNCATE_SEGMENTS(it -> it.log.truncateTo(20)),
        TRUNCATE_ALL(it -> it.log.truncateTo(0)),
        RESTART_ABOVE_THE_END(it -> it.log.truncateFullyAndStartAt(100)),
        RESTART_INSIDE(it -> it.log.truncateFullyAndStartAt(30)),
        DELETE_RECORDS(it -> {
            it.log.advanceLogStart(45);
            it.log.deleteOldSegments(0, 60);
        }),
        EXPIRE_ALL(it -> it.log.deleteOldSegments(NEXT_YEAR_MS, 60));

        @SuppressWarnings("ImmutableEnumChecker") // the actions have no state
        private final Consumer<Node> action;

        Change(Consumer<Node> action) {
            this.action = action;
        }
    }

    @ParameterizedTest
    @EnumSource
    void aChangeIsCompleteOrCanBeRepeated(Change change) {
        for (boolean isJournaled : List.of(true, false)) {
            Node reference = new Node(isJournaled, 20);
            List<Object> before = reference.content();
            change.action.accept(reference);
            reference.commit();
            List<Object> after = reference.content();
            boolean wasFull = true;
            for (int step = 0; wasFull; step++) {
                try {
                    wasFull = fillAt(step, change, new Node(isJournaled, 20), before, after);
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError("step " + step + ", journaled " + isJournaled + ": " + e, e);
                }
            }
        }
    }

    private static boolean fillAt(int step, Change change, Node node, List<Object> before, List<Object> after) {
        node.disk.fullAfter(step);
        boolean isDone;
        try {
            change.action.accept(node);
            isDone = node.commit();
        } catch (StorageException e) {
            assertThat(e.kind()).isEqualTo(StorageException.Kind.NO_SPACE);
            isDone = false;
        }
        node.commit();
        boolean wasFull = node.disk.hasRefused();
        assertThat(node.log.offlineReason()).isEmpty();
        if (change == Change.EXPIRE_ALL) { // retention deletes some segments, and the next pass deletes the rest
            assertThat(node.log.logStartOffset()).isPositive();
            isDone = false;
        } else {
            assertThat(node.content()).isEqualTo(isDone ? after : before);
        }

        node.disk.fullAfter(Long.MAX_VALUE);
        if (!isDone) {
            change.action.accept(node);
        }
        assertThat(node.commit()).isTrue();
        assertThat(node.content()).isEqualTo(after);

        node.appendTransactions(1);
        assertThat(node.commit()).isTrue();
        assertThat(node.log.durableEndOffset()).isEqualTo(node.log.logEndOffset());
        long start = node.log.logStartOffset();
        List<Object> acknowledged = node.records(start);
        node.crash(step);
        assertThat(node.records(start)).isEqualTo(acknowledged);
        return wasFull;
    }

    /** The records are durable in the journal, so the segment's recovery point lies below them. */
    @Test
    void aLogThatIsReloadedWithADamagedBatchDoesNotShrink() {
        Node node = new Node(true, 2);
        Path segment = ROOT.resolve("t-0/00000000000000000000.log");
        long sizeBytes = node.log.sizeBytes();
        node.disk.flipBit(segment, (sizeBytes - 100) * 8);
        node.disk.fullAfter(0);
        node.appendTransactions(1);
        assertThat(node.commit()).isFalse();

        assertThat(node.log.read(0, 1000, 6, true)).isInstanceOf(LogRead.Unavailable.class);

        assertThat(node.log.isCorrupt()).isTrue();
        assertThat(node.log.lastKnownEnd().endOffset()).isEqualTo(6);
        assertThat(node.disk.size(segment)).isEqualTo(sizeBytes);
    }

    /** A shard with one log of transactions, each with two records and a marker. */
    private static final class Node {
        private final ShardLogConfig config;
        private SimDisk disk = new SimDisk();
        private ShardLog shard;
        private PartitionLog log;

        Node(boolean isJournaled, int transactions) {
            JournalPolicy journal = isJournaled ? new JournalPolicy(40_000, 5000, 9000, 1) : JournalPolicy.OFF;
            config = new ShardLogConfig(0, 30, 10, 0, 200, ProducerLimits.DEFAULT, journal, new FileRoom(4, 512));
            shard = open();
            log = shard.create(PARTITION, new Uuid(7, 7), Logs.SMALL, 0);
            commit();
            for (int i = 0; i < transactions; i++) {
                appendTransactions(1);
                commit();
            }
        }

        private ShardLog open() {
            return ShardLog.open(LogDirectories.open(disk, List.of(ROOT)), config, any -> true, Logs.SMALL, 0);
        }

        void appendTransactions(int count) {
            for (int i = 0; i < count; i++) {
                long producer = log.nextOffset();
                copy(Batches.transactional(producer, 0, 0, 2));
                copy(Batches.marker(producer, 0, producer % 2 == 0, 0));
            }
        }

        private void copy(ByteBuffer batch) {
            int epoch = (int) (log.nextOffset() / 12);
            batch.putLong(0, log.nextOffset()).putInt(12, epoch);
            assertThat(log.append(batch, epoch, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0))
                    .isInstanceOf(AppendResult.Appended.class);
        }

        /** Returns true if all staged batches were written. */
        boolean commit() {
            TurnEnd end = shard.endTurn(0);
            Logs.sync(shard, end.ticket());
            Logs.sync(shard, shard.backgroundTicket());
            return end.failures().isEmpty();
        }

        void crash(int seed) {
            disk = disk.afterCrash(new Random(seed));
            shard = open();
            log = shard.partition(PARTITION).orElseThrow();
        }

        List<Object> content() {
            List<Object> content = records(log.logStartOffset());
            content.add(log.logStartOffset());
            content.add(log.sizeBytes());
            content.add(log.lastStableOffset(log.logEndOffset()));
            return content;
        }

        List<Object> records(long start) {
            long end = log.logEndOffset();
            List<Object> records = new ArrayList<>(List.of(end, log.abortedTransactions(start, end)));
            for (long offset = start; offset < end; ) {
                LogRead.Records batch = (LogRead.Records) log.read(offset, 1, end, true);
                records.add(
                        List.of(offset, log.epochAt(offset), Logs.copy(batch).getInt(17))); // the CRC
                offset = batch.endOffset();
                batch.release();
            }
            return records;
        }
    }
}
