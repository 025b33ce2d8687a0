// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static io.tailrace.log.Logs.SMALL;
import static io.tailrace.log.Logs.append;
import static io.tailrace.log.Logs.commit;
import static io.tailrace.log.Logs.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.producer.TransactionTerms;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LogMovesTest {

    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final Uuid ID = new Uuid(1, 2);
    private static final Path A = Path.of("/a");
    private static final Path B = Path.of("/b");

    private SimDisk disk = new SimDisk();
    private final List<String> written = new ArrayList<>();

    private ShardLog open() {
        return ShardLog.open(
                LogDirectories.open(disk, List.of(A, B)), ShardLogConfig.of(0), partition -> true, SMALL, 0);
    }

    private void write(PartitionLog log, int count) {
        for (int i = 0; i < count; i++) {
            String value = "value-" + written.size();
            assertThat(append(log, Batches.of(i, value))).isInstanceOf(AppendResult.Appended.class);
            written.add(value);
        }
    }

    private static ByteBuffer fromProducer() {
        return Batches.idempotent(
                7, 0, 0, Batches.record(0, null, "a"), Batches.record(0, null, "b"), Batches.record(0, null, "c"));
    }

    private static boolean copyOne(ShardLog shard) {
        CopyTicket piece = shard.moves().next(700);
        if (piece.isEmpty()) {
            return false;
        }
        piece.copy();
        shard.moves().copied(piece);
        return true;
    }

    private static void copyAll(ShardLog shard) {
        while (copyOne(shard)) {}
        commit(shard);
    }

    @Test
    @Tag("slow")
    void aLogMovesWhileItIsWrittenTo() {
        ShardLog shard = open();
        PartitionLog log = shard.create(T0, ID, SMALL, 0);
        assertThat(log.logDirectory()).isEqualTo(A);
        write(log, 16_000); // more than the last MB, which the shard copies by itself
        commit(shard);

        assertThat(shard.moves().want(T0, B)).isTrue();
        assertThat(copyOne(shard)).isTrue();
        write(log, 30);
        commit(shard);
        assertThat(shard.moves().underWay()).singleElement().satisfies(move -> {
            assertThat(move.directory()).isEqualTo(B);
            assertThat(move.bytes()).isEqualTo(700);
            assertThat(move.offsetLag()).isPositive();
        });
        assertThat(log.logDirectory()).isEqualTo(A);

        copyAll(shard);

        assertThat(log.logDirectory()).isEqualTo(B);
        assertThat(shard.moves().underWay()).isEmpty();
        assertThat(shard.moves().takeEnded()).containsExactly(new LogMoves.Ended(T0, B, null));
        write(log, 30);
        commit(shard);
        assertThat(values(log, 0, written.size(), 1 << 20)).isEqualTo(written);
        Logs.removeDue(shard, 1L << 40);
        assertThat(disk.list(A)).noneMatch(name -> name.startsWith("t-0"));
        shard.close();
        PartitionLog reopened = open().partition(T0).orElseThrow();
        assertThat(reopened.logDirectory()).isEqualTo(B);
        assertThat(values(reopened, 0, written.size(), 1 << 20)).isEqualTo(written);
    }

    @Test
    void producersLogStartAndEpochsMoveAlong() {
        ShardLog shard = open();
        PartitionLog log = shard.create(T0, ID, SMALL, 0);
        log.startEpoch(3);
        append(log, fromProducer());
        commit(shard);
        log.advanceLogStart(2);
        shard.moves().want(T0, B);
        copyAll(shard);

        assertThat(log.logDirectory()).isEqualTo(B);
        assertThat(log.logStartOffset()).isEqualTo(2);
        assertThat(log.latestEpoch()).isEqualTo(3);
        assertThat(append(log, fromProducer())).isInstanceOf(AppendResult.Duplicate.class);
        disk = disk.afterCrash(new Random(1));
        PartitionLog reopened = open().partition(T0).orElseThrow();
        assertThat(reopened.logStartOffset()).isEqualTo(2);
        assertThat(reopened.latestEpoch()).isEqualTo(3);
        assertThat(append(reopened, fromProducer())).isInstanceOf(AppendResult.Duplicate.class);
    }

    /** There and back, with the power going at each operation of the disk in turn. */
    @Test
    void noPowerCutLosesDurableRecords() {
        boolean wasCut = true;
        for (int operation = 0; wasCut; operation++) {
            disk = new SimDisk();
            written.clear();
            ShardLog shard = open();
            PartitionLog log = shard.create(T0, ID, SMALL, 0);
            write(log, 20);
            commit(shard);
            int promised = written.size();
            wasCut = false;
            disk.crashAt(operation);
            try {
                for (Path target : List.of(B, A)) {
                    shard.moves().want(T0, target);
                    copyOne(shard);
                    write(log, 3);
                    commit(shard);
                    promised = written.size();
                    copyAll(shard);
                    assertThat(log.logDirectory()).isEqualTo(target);
                    write(log, 3);
                    commit(shard);
                    promised = written.size();
                }
            } catch (SimDisk.PowerCut cut) {
                wasCut = true;
            }
            disk.crashAt(Long.MAX_VALUE);
            disk = disk.afterCrash(new Random(operation));
            check(operation, promised);
        }
    }

    /** The move goes on after the crash, and the log is whole in one place only. */
    private void check(int operation, int promised) {
        ShardLog shard = open();
        assertThat(shard.openFailures()).as("cut at %d", operation).isEmpty();
        PartitionLog log = shard.partition(T0).orElseThrow();
        assertThat(log.logEndOffset()).as("cut at %d", operation).isGreaterThanOrEqualTo(promised);
        int end = (int) log.logEndOffset();
        assertThat(values(log, 0, end, 1 << 20)).as("cut at %d", operation).isEqualTo(written.subList(0, end));
        copyAll(shard);
        assertThat(shard.moves().underWay()).isEmpty();
        assertThat(values(log, 0, end, 1 << 20)).as("cut at %d", operation).isEqualTo(written.subList(0, end));
        shard.close();
        ShardLog again = open();
        assertThat(again.openFailures()).as("cut at %d", operation).isEmpty();
        assertThat(values(again.partition(T0).orElseThrow(), 0, end, 1 << 20)).hasSize(end);
    }

    /** Each restart finds all accepted moves, also if the power fails at any operation of the start before. */
    @Test
    void everyAcceptedMoveContinuesAfterEachRestart() {
        boolean wasCut = true;
        for (int operation = 0; wasCut; operation++) {
            disk = new SimDisk();
            ShardLog shard = open();
            for (int partition = 0; partition < 6; partition++) {
                write(shard.create(new TopicPartition("t", partition), ID, SMALL, 0), 20);
            }
            commit(shard);
            Map<TopicPartition, Path> accepted = new HashMap<>();
            for (PartitionLog log : shard.partitions()) {
                Path other = log.logDirectory().equals(A) ? B : A;
                shard.moves().want(log.topicPartition(), other);
                accepted.put(log.topicPartition(), other);
            }
            shard.moves().store();
            copyOne(shard);
            disk = disk.afterCrash(new Random(operation));
            assertThat(underWay(open())).as("cut at %d", operation).isEqualTo(accepted);

            wasCut = false;
            disk.crashAt(operation);
            try {
                copyOne(open());
            } catch (SimDisk.PowerCut cut) {
                wasCut = true;
            }
            disk.crashAt(Long.MAX_VALUE);
            disk = disk.afterCrash(new Random(operation));
            shard = open();
            assertThat(underWay(shard)).as("cut at %d", operation).isEqualTo(accepted);
            copyAll(shard);
            for (int moved = 1; moved < accepted.size(); moved++) {
                copyAll(shard);
            }
            assertThat(shard.partitions())
                    .allSatisfy(log -> assertThat(log.logDirectory()).isEqualTo(accepted.get(log.topicPartition())));
            Logs.removeDue(shard, 1L << 40);
            assertThat(disk.list(A)).noneMatch(name -> name.endsWith("-future"));
            assertThat(disk.list(B)).noneMatch(name -> name.endsWith("-future"));
        }
    }

    private static Map<TopicPartition, Path> underWay(ShardLog shard) {
        return shard.moves().underWay().stream()
                .collect(Collectors.toMap(move -> move.log().topicPartition(), LogMoves.Future::directory));
    }

    @Test
    void aLogThatIsCutMeanwhileIsCopiedAnew() {
        ShardLog shard = open();
        PartitionLog log = shard.create(T0, ID, SMALL, 0);
        write(log, 60);
        commit(shard);
        shard.moves().want(T0, B);
        copyOne(shard);
        copyOne(shard);
        log.truncateTo(5);
        written.subList(5, written.size()).clear();
        for (int i = 5; i < 60; i++) {
            written.add("other-" + i);
            append(log, Batches.of(i, "other-" + i));
        }
        commit(shard);
        copyAll(shard);

        assertThat(log.logDirectory()).isEqualTo(B);
        assertThat(values(log, 0, 60, 1 << 20)).isEqualTo(written);
    }

    @Test
    void aLogStaysWhereItIsIfTheOtherDirectoryIsFull() {
        ShardLog shard = open();
        PartitionLog log = shard.create(T0, ID, SMALL, 0);
        write(log, 60);
        commit(shard);
        shard.moves().want(T0, B);
        disk.capacityBytes(disk.usedBytes() + 100);
        copyAll(shard);
        disk.capacityBytes(Long.MAX_VALUE);

        assertThat(shard.moves().takeEnded())
                .singleElement()
                .satisfies(move -> assertThat(move.fault().kind()).isEqualTo(StorageException.Kind.NO_SPACE));
        assertThat(log.logDirectory()).isEqualTo(A);
        write(log, 5);
        commit(shard);
        assertThat(values(log, 0, written.size(), 1 << 20)).isEqualTo(written);
        Logs.removeDue(shard, 1);
        assertThat(disk.list(B)).noneMatch(name -> name.startsWith("t-0"));
    }

    @Test
    void aMoveIsCalledOffByWantingTheLogWhereItIs() {
        ShardLog shard = open();
        PartitionLog log = shard.create(T0, ID, SMALL, 0);
        write(log, 60);
        commit(shard);
        shard.moves().want(T0, B);
        CopyTicket piece = shard.moves().next(700);
        shard.moves().want(T0, A);
        piece.copy();
        shard.moves().copied(piece);
        copyAll(shard);

        assertThat(log.logDirectory()).isEqualTo(A);
        assertThat(shard.moves().underWay()).isEmpty();
        Logs.removeDue(shard, 1);
        assertThat(disk.list(B)).noneMatch(name -> name.startsWith("t-0"));
    }

    @Test
    void aLogThatIsNotHereYetIsMadeWhereItIsWanted() {
        ShardLog shard = open();
        assertThat(shard.moves().want(T0, B)).isTrue();
        assertThat(shard.moves().want(T0, Path.of("/c"))).isFalse();

        assertThat(shard.create(T0, ID, SMALL, 0).logDirectory()).isEqualTo(B);
        shard.moves().store();
        for (int seed = 0; seed < 20; seed++) {
            disk = disk.afterCrash(new Random(seed));
            assertThat(open().create(T0, ID, SMALL, 0).logDirectory()).isEqualTo(B);
        }
    }

    @Test
    void aDirectoryThatIsOfflineTakesNoLog() {
        ShardLog shard = open();
        PartitionLog log = shard.create(T0, ID, SMALL, 0);
        TopicPartition other = new TopicPartition("t", 1);
        assertThat(shard.create(other, ID, SMALL, 0).logDirectory()).isEqualTo(B);
        write(log, 1);
        commit(shard);
        shard.moves().want(T0, B);
        disk.failWrites(1);
        ByteBuffer batch = Batches.of(0, "lost");
        shard.partition(other).orElseThrow().append(batch, 0, AppendOrigin.CLIENT, TransactionTerms.NONE, 0);
        assertThat(shard.endTurn(0).failures()).hasSize(1);

        assertThatThrownBy(() -> shard.moves().want(T0, B)).isInstanceOf(StorageException.class);
        shard.moves().want(T0, A);
        shard.moves().store(); // the other directory still stores requests
    }
}
