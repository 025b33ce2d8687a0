// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static io.tailrace.log.Logs.SMALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.log.compaction.ClaimedPlan;
import io.tailrace.log.compaction.CompactionTask;
import io.tailrace.log.compaction.OffsetMap;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.log.txn.AbortedTransaction;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Two producers write overlapping transactions into several segments, and abort most of them. */
class DamagedTransactionIndexTest {

    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final Path ROOT = Path.of("/data");
    private static final Path DIRECTORY = ROOT.resolve("t-0");

    enum Damage {
        REMOVED,
        EMPTIED,
        LAST_ENTRY_CUT,
        PRODUCER_CHANGED
    }

    private SimDisk disk = new SimDisk();
    private ShardLog shard = Logs.open(disk, ROOT, SMALL);
    private PartitionLog log = shard.create(T0, new Uuid(1, 2), SMALL, 0);
    private int sequence;

    @ParameterizedTest
    @EnumSource(Damage.class)
    void eachIndexIsRebuilt(Damage damage) {
        write(12);
        List<AbortedTransaction> expected = aborted();
        shard.close();
        assertThat(files(".txnindex")).hasSizeGreaterThan(3).hasSameSizeAs(files(".log"));

        for (Path index : files(".txnindex")) {
            long size = disk.size(index);
            apply(damage, index);
            reopen();
            assertThat(aborted()).as("after damage to %s", index).isEqualTo(expected);
            shard.close();
            assertThat(disk.size(index)).isEqualTo(size);
        }
    }

    @Test
    void anIndexWithoutAChecksumIsTrustedAndGetsOne() {
        write(12);
        List<AbortedTransaction> expected = aborted();
        shard.close();
        List<Path> checksums = files(".txncrc");
        checksums.forEach(disk::delete);

        reopen();

        assertThat(aborted()).isEqualTo(expected);
        assertThat(files(".txncrc")).isNotEmpty().isEqualTo(checksums);
    }

    @Test
    void aRebuildKeepsTheProducersOfDeletedSegments() {
        append(Batches.idempotent(99, 0, 0, 1));
        write(24);
        log.advanceLogStart(20);
        assertThat(log.deleteOldSegments(SMALL.retention(), 0, 20)).isPositive();
        shard.close();
        apply(Damage.REMOVED, files(".txnindex").getFirst());

        reopen();

        assertThat(log.producers().describe()).anyMatch(it -> it.producerId() == 99);
    }

    @Test
    void aLogIsCorruptIfAMarkerIsDamagedToo() {
        append(Batches.transactional(1, 0, 0, 1));
        append(Batches.marker(1, 0, true, 0));
        long markerEnd = log.sizeBytes();
        write(12);
        shard.close();
        disk.flipBit(files(".log").getFirst(), 8 * (markerEnd - 1));
        apply(Damage.REMOVED, files(".txnindex").getFirst());

        reopen();

        assertThatThrownBy(this::aborted).isInstanceOfSatisfying(StorageException.class, it -> assertThat(it.kind())
                .isEqualTo(StorageException.Kind.CORRUPT));
    }

    @Test
    void checksumsFollowTruncationAndRetention() {
        write(24);
        log.truncateTo(log.logEndOffset() - 30);
        log.advanceLogStart(20);
        log.deleteOldSegments(SMALL.retention(), 0, 20);
        assertThat(files(".txncrc")).hasSameSizeAs(files(".txnindex"));
        List<AbortedTransaction> expected = aborted();
        shard.close();
        apply(Damage.REMOVED, files(".txnindex").getLast());

        reopen();

        assertThat(aborted()).isEqualTo(expected);
    }

    @Test
    void aCompactedSegmentGetsANewChecksum() {
        write(12);
        List<Path> before = files(".txncrc");

        swapInCompactedSegments();
        assertThat(files(".txncrc")).isNotEmpty().isEqualTo(before);
        swapInCompactedSegments(); // removes the entries whose records the first pass has removed

        assertThat(files(".txncrc")).hasSameSizeAs(files(".txnindex")).isNotEqualTo(before);
        List<AbortedTransaction> expected = aborted();
        shard.close();
        reopen();
        assertThat(aborted()).isEqualTo(expected);
    }

    @Test
    void anInterruptedCompactionLeavesNoHole() {
        for (int i = 0; i < 60; i++) {
            append(Batches.at(0, 0, Batches.record(Batches.TIMESTAMP, "key", "value")));
        }
        long sizeBefore = log.sizeBytes();

        swapInCompactedSegments();

        assertThat(log.sizeBytes()).isLessThan(sizeBefore / 2);
        assertThat(log.cleanedEndOffset()).isZero();
        for (long offset = 0; offset < log.logEndOffset(); offset++) {
            assertThat(MissingSegments.holeEnd(log, offset)).isEqualTo(MissingSegments.NONE);
        }
    }

    @Test
    void aRecalledSegmentKeepsTheTransactionsThatEndAfterIt() {
        log.truncateFullyAndStartAt(1);
        append(Batches.marker(7, 0, true, 0));
        LogPrefix prefix = LogPrefix.of(log).orElseThrow();
        prefix.begin(0, List.of(new AbortedTransaction(7, 0, 1, 2)), 1);
        prefix.append(Batches.transactional(7, 0, 0, 1));
        prefix.finish();
        assertThat(prefix.prependTo(log, 0)).isEqualTo(LogPrefix.Outcome.PREPENDED);
        prefix.discard();
        List<AbortedTransaction> expected = aborted();
        shard.close();
        apply(Damage.REMOVED, files(".txnindex").getFirst());

        reopen();

        assertThat(aborted()).hasSize(1).isEqualTo(expected);
    }

    @Test
    void damageDoesNotPassAMoveUnnoticed() {
        Path target = Path.of("/other");
        write(12);
        List<AbortedTransaction> expected = aborted();
        shard.close();
        shard = ShardLog.open(
                LogDirectories.open(disk, List.of(ROOT, target)), ShardLogConfig.of(0), partition -> true, SMALL, 0);
        log = shard.partition(T0).orElseThrow();
        assertThat(aborted()).isEqualTo(expected);
        apply(Damage.PRODUCER_CHANGED, files(".txnindex").getFirst());

        shard.moves().want(T0, target);
        for (CopyTicket piece = shard.moves().next(700);
                !piece.isEmpty();
                piece = shard.moves().next(700)) {
            piece.copy();
            shard.moves().copied(piece);
        }
        Logs.commit(shard);

        assertThat(log.logDirectory()).isEqualTo(target);
        assertThat(aborted()).isEqualTo(expected);
    }

    @Test
    void aRebuildNeedsNoSpace() {
        write(12);
        List<AbortedTransaction> expected = aborted();
        shard.close();
        apply(Damage.REMOVED, files(".txnindex").getFirst());
        reopen();
        disk.capacityBytes(disk.usedBytes());

        assertThat(aborted()).isEqualTo(expected);
    }

    @Test
    void aPowerCutDuringARebuildLosesNoEntry() {
        write(12);
        List<AbortedTransaction> expected = aborted();
        shard.close();
        SimDisk stopped = disk;
        boolean isCut = true;
        for (int step = 1; isCut; step++) {
            disk = stopped.afterCrash(new Random(0));
            files(".txnindex").forEach(disk::delete);
            disk.syncDirectory(DIRECTORY);
            disk.crashAt(disk.operations() + step);
            try {
                reopen();
                aborted();
                shard.close();
                isCut = false;
            } catch (SimDisk.PowerCut cut) {
                // The next start must rebuild the missing entries.
            }
            disk = disk.afterCrash(new Random(step));
            reopen();
            assertThat(aborted()).as("after step %d", step).isEqualTo(expected);
        }
    }

    /** Does not end the pass, so the log does not learn that it is compacted. */
    private void swapInCompactedSegments() {
        log.updateConfig(
                LogConfig.from(Map.of(TopicSettings.INTERNAL_SEGMENT_BYTES, "1000", "cleanup.policy", "compact")));
        ClaimedPlan claimed = log.claimForCleaning(log.logEndOffset(), 0).orElseThrow();
        try (CompactionTask task = new CompactionTask(claimed.plan(), disk, new OffsetMap(1000), 0)) {
            while (!task.step(1 << 20)) {
                // Each step does a bounded amount of work.
            }
            assertThat(task.result().replacements()).allMatch(it -> log.takeIn(claimed.claim(), it));
        }
    }

    private void apply(Damage damage, Path index) {
        switch (damage) {
            case REMOVED -> disk.delete(index);
            case EMPTIED -> truncate(index, 0);
            case LAST_ENTRY_CUT -> truncate(index, disk.size(index) - AbortedTransaction.BYTES);
            case PRODUCER_CHANGED -> disk.flipBit(index, 8 * 8);
        }
    }

    private void truncate(Path path, long size) {
        try (DiskFile file = disk.open(path, Disk.OpenMode.WRITE)) {
            file.truncate(size);
        }
    }

    private void write(int rounds) {
        for (int i = 0; i < rounds; i++, sequence++) {
            append(Batches.transactional(7, 0, sequence, Batches.record(Batches.TIMESTAMP, "a", "v")));
            append(Batches.transactional(8, 0, sequence, Batches.record(Batches.TIMESTAMP, "b", "v")));
            append(Batches.marker(7, 0, i % 3 != 0, 0));
            append(Batches.marker(8, 0, true, 0));
        }
    }

    private List<AbortedTransaction> aborted() {
        return log.abortedTransactions(log.logStartOffset(), log.logEndOffset());
    }

    private List<Path> files(String suffix) {
        return disk.list(DIRECTORY).stream()
                .filter(name -> name.endsWith(suffix))
                .map(DIRECTORY::resolve)
                .toList();
    }

    private void reopen() {
        shard = Logs.open(disk, ROOT, SMALL);
        log = shard.partition(T0).orElseThrow();
    }

    private void append(ByteBuffer batch) {
        batch.putLong(batch.position(), log.logEndOffset()).putInt(batch.position() + 12, 0); // offset and epoch
        assertThat(log.append(batch, 0, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0))
                .isInstanceOf(AppendResult.Appended.class);
        Logs.commit(shard);
    }
}
