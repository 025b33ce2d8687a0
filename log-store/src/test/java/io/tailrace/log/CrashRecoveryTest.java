// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.disk.StorageException;
import io.tailrace.log.journal.JournalPolicy;
import io.tailrace.log.producer.ProducerLimits;
import io.tailrace.log.producer.TransactionTerms;
import io.tailrace.log.segment.FileRoom;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** A crash recovery that meets a full disk or a further restart. */
class CrashRecoveryTest {

    private static final Path DIRECTORY = Path.of("/data");
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final Uuid TOPIC_ID = new Uuid(1, 1);
    private static final int RECORDS = 30;

    private final List<LogFailure> failures = new ArrayList<>();
    private SimDisk disk;
    private ShardLog shard;
    private long nowMs;

    @Test
    void aLogOpensWithAllRecordsWhenTheDiskHasSpaceAgain() {
        int postponed = 0;
        for (int seed = 0; seed < 100; seed++) {
            Random random = new Random(seed);
            crashWithFullDisk(random);
            if (!log().awaitsSpace()) {
                continue; // the segments have survived the crash
            }
            postponed++;
            assertThatThrownBy(this::create)
                    .isInstanceOf(StorageException.class)
                    .hasMessageContaining("no space");

            for (int attempt = 0; attempt < 100 && log().awaitsSpace(); attempt++) {
                assertThat(log().isOnline()).isFalse();
                assertThat(journals()).isNotEmpty();
                disk.capacityBytes(disk.usedBytes() + random.nextInt(4_000));
                recover();
            }

            assertHasAllRecords(seed, RECORDS);
            disk.capacityBytes(Long.MAX_VALUE);
            write(RECORDS);
            Logs.sync(shard, shard.backgroundTicket());
            assertThat(journals()).as("the old journal is released").isEmpty();
            crash(random);
            assertHasAllRecords(seed, RECORDS + 1);
        }
        assertThat(postponed).isGreaterThan(20);
        assertThat(failures).isNotEmpty().allMatch(it -> it.cause().kind() == StorageException.Kind.NO_SPACE);
    }

    @Test
    void aLogThatAwaitsSpaceSurvivesAnotherCrashAndCanBeDeleted() {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            crashWithFullDisk(random);
            Logs.commit(shard);
            crash(random);
            assertHasAllRecords(seed, RECORDS);

            crashWithFullDisk(random);
            shard.delete(PARTITION);
            disk.capacityBytes(Long.MAX_VALUE);
            recover();
            assertThat(shard.partitions()).isEmpty();
            assertThat(journals()).isEmpty();
        }
    }

    /** Later starts read only the batches above the recovery point, which has then passed the start of the epoch. */
    @Test
    void anEpochThatOnlyTheBatchesHadSurvivesTheNextRestart() {
        disk = new SimDisk();
        open();
        create();
        write(0);
        shard.close();
        open();
        for (int number = 1; number < 100; number++) {
            log().append(Batches.of(1, value(number)), 5, AppendOrigin.CLIENT, TransactionTerms.NONE, 0);
        }
        shard.endTurn(0); // the process is killed before the sync, which would have saved the epoch

        open();
        assertThat(log().epochAt(1)).isEqualTo(5);
        shard.close();
        open();

        assertThat(log().epochAt(0)).isZero();
        assertThat(log().epochAt(1)).isEqualTo(5);
    }

    @Test
    void aFailedWriteKeepsAnEpochWhoseFileIsBeingWritten() {
        disk = new SimDisk();
        open();
        shard.create(PARTITION, TOPIC_ID, LogConfig.from(Map.of("internal.segment.bytes", "50000")), nowMs);
        for (int offset = 0; offset < 18; offset++) {
            appendLarge(offset < 12 ? 0 : 5); // nine batches fill a segment, and each roll writes the epoch file
            Logs.commit(shard);
        }
        appendLarge(5);
        SyncTicket inFlight = shard.endTurn(0).ticket();
        disk.capacityBytes(disk.usedBytes());
        log().append(Batches.of(1, "v".repeat(49_000)), 5, AppendOrigin.CLIENT, TransactionTerms.NONE, 0);
        assertThat(shard.endTurn(0).failures()).hasSize(1);
        disk.capacityBytes(Long.MAX_VALUE);

        assertThat(log().epochAt(12)).isEqualTo(5);
        Logs.sync(shard, inFlight);
        shard.close();
        open();
        assertThat(log().epochAt(11)).isZero();
        assertThat(log().epochAt(12)).isEqualTo(5);
    }

    @Test
    void aChangedBitInTheEpochFileChangesNoEpoch() {
        for (int bit = 0; bit < 8 * "0\n2\n0 0\n5 12\n".length(); bit++) {
            disk = new SimDisk();
            open();
            shard.create(PARTITION, TOPIC_ID, LogConfig.from(Map.of("internal.segment.bytes", "50000")), nowMs);
            for (int offset = 0; offset < 20; offset++) {
                appendLarge(offset < 12 ? 0 : 5);
                Logs.commit(shard);
            }
            shard.close();

            disk.flipBit(DIRECTORY.resolve("t-0/leader-epoch-checkpoint"), bit);
            open();

            assertThat(IntStream.of(0, 11, 12, 19).map(log()::epochAt))
                    .as("bit %d", bit)
                    .containsExactly(0, 0, 5, 5);
        }
    }

    private void appendLarge(int epoch) {
        assertThat(log().append(Batches.of(1, "v".repeat(5_000)), epoch, AppendOrigin.CLIENT, TransactionTerms.NONE, 0))
                .isInstanceOf(AppendResult.Appended.class);
    }

    private void crashWithFullDisk(Random random) {
        disk = new SimDisk();
        open();
        create();
        write(0);
        Logs.sync(shard, shard.backgroundTicket()); // creates the journal, which takes the other records
        IntStream.range(1, RECORDS).forEach(this::write);
        crash(random);
        disk.capacityBytes(disk.usedBytes());
        recover();
    }

    private void crash(Random random) {
        disk = disk.afterCrash(random);
        open();
    }

    private void open() {
        var config = new ShardLogConfig(
                0, 8, 9, 0, 60_000, ProducerLimits.DEFAULT, new JournalPolicy(16_000, 500, 900, 2), FileRoom.DEFAULT);
        shard = ShardLog.open(
                LogDirectories.open(disk, List.of(DIRECTORY)), config, partition -> true, LogConfig.DEFAULT, nowMs);
    }

    private void recover() {
        shard.tick(nowMs += 1_000);
        shard.recoverNext(failures::add);
    }

    private PartitionLog create() {
        return shard.create(PARTITION, TOPIC_ID, LogConfig.DEFAULT, nowMs);
    }

    private PartitionLog log() {
        return shard.partition(PARTITION).orElseThrow();
    }

    private void write(int number) {
        assertThat(Logs.append(log(), Batches.of(1, value(number)))).isInstanceOf(AppendResult.Appended.class);
        Logs.commit(shard);
    }

    private static String value(int number) {
        return number + "v".repeat(50);
    }

    private void assertHasAllRecords(int seed, int count) {
        assertThat(create().durableEndOffset()).as("seed " + seed).isEqualTo(count);
        assertThat(Logs.values(log(), 0, count, 1 << 20))
                .zipSatisfy(IntStream.range(0, count).boxed().toList(), (read, number) -> assertThat(read)
                        .startsWith(value(number)));
    }

    private List<String> journals() {
        return disk.list(DIRECTORY).stream()
                .filter(name -> name.endsWith(".journal"))
                .toList();
    }
}
