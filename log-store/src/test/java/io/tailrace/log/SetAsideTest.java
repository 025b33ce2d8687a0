// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.recovery.DurableFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SetAsideTest {
    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final Path ROOT = Path.of("/data");
    private static final int RECORDS = 40;

    private SimDisk disk;
    private ShardLog shard;
    private PartitionLog log;

    @BeforeEach
    void fill() {
        disk = new SimDisk();
        open();
        for (String value : values(0, RECORDS)) {
            Logs.append(log, Batches.of(0, value));
            Logs.commit(shard);
        }
        shard.close();
        open();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5, RECORDS - 1})
    void aPowerCutAtAnyPointLosesNoRecord(int offset) {
        boolean isDone = false;
        for (int step = 0; !isDone; step++) {
            fill();
            disk.crashAt(step);
            try {
                setAsideFrom(offset);
                isDone = true;
            } catch (SimDisk.PowerCut expected) {
                // The follower repeats the truncation after its start.
            }
            disk = disk.afterCrash(new Random(step));
            open();
            if (log.logEndOffset() > offset) {
                setAsideFrom(offset);
            }
            Logs.removeDue(shard, Long.MAX_VALUE / 2);

            assertThat(Logs.values(log, 0, log.logEndOffset(), 1_000)).isEqualTo(values(0, offset));
            assertThat(setAside()).as("step %d", step).hasSameElementsAs(values(offset, RECORDS));
        }
    }

    @Test
    void atTheBoundTheLogKeepsItsRecordsUntilOthersAreDiscarded() {
        SetAside first = setAsideFrom(20);
        disk.capacityBytes(disk.usedBytes() + first.sizeBytes());

        assertThatThrownBy(() -> setAsideFrom(18)).hasMessageContaining("tailrace set-aside discard");
        assertThat(Logs.values(log, 0, log.logEndOffset(), 1_000)).isEqualTo(values(0, 20));
        assertThat(shard.listSetAside()).containsExactly(first);

        assertThat(first.discard()).isTrue();
        shard.tick(10_000);
        setAsideFrom(18);
        assertThat(setAside()).isEqualTo(values(18, 20));
    }

    @Test
    void anUnfinishedCopyIsNoEntryAndLeavesNoFile() {
        long usedBytes;
        try (SetAsideWriter writer = log.beginSetAside(5)) {
            usedBytes = disk.usedBytes();
            assertThatThrownBy(writer::finish).hasMessageContaining("incomplete");
            writer.copyPiece();
            assertThat(disk.usedBytes()).isGreaterThan(usedBytes);
            assertThat(shard.listSetAside()).isEmpty();
        }
        Logs.removeDue(shard, Long.MAX_VALUE / 2);

        assertThat(disk.usedBytes()).isEqualTo(usedBytes);
        assertThat(Logs.values(log, 0, log.logEndOffset(), 1_000)).isEqualTo(values(0, RECORDS));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCopyDoesNotCoverRecordsThatWereWrittenAfterIt(boolean replacesOne) {
        log.truncateTo(2);
        try (SetAsideWriter writer = log.beginSetAside(1)) {
            writer.copyPiece();
            assertThat(writer.covers(log, 1)).isTrue();
            assertThat(writer.covers(log, 0)).isFalse();

            log.truncateTo(replacesOne ? 1 : 2);
            Logs.append(log, Batches.of(0, "later"));
            Logs.commit(shard);

            assertThat(writer.covers(log, 1)).isFalse();
        }
    }

    @Test
    void aFailedCopyTruncatesNothing() {
        try (SetAsideWriter writer = log.beginSetAside(5)) {
            disk.fullAfter(0);
            writer.copyPiece();
            disk.fullAfter(Long.MAX_VALUE);

            assertThatThrownBy(writer::finish).hasMessageContaining("no space");
        }
        assertThat(Logs.values(log, 0, log.logEndOffset(), 1_000)).isEqualTo(values(0, RECORDS));
    }

    private SetAside setAsideFrom(long offset) {
        try (SetAsideWriter writer = log.beginSetAside(offset)) {
            writer.copyPiece();
            return writer.finish();
        }
    }

    private void open() {
        shard = Logs.open(disk, ROOT, Logs.SMALL);
        log = shard.create(T0, new Uuid(1, 2), Logs.SMALL, 0);
    }

    private static List<String> values(int from, int to) {
        return IntStream.range(from, to).mapToObj(it -> "value " + it).toList();
    }

    private List<String> setAside() {
        List<String> values = new ArrayList<>();
        shard.listSetAside().stream()
                .flatMap(it -> it.segments().stream())
                .map(file -> ByteBuffer.wrap(DurableFile.read(disk, file).orElseThrow()))
                .forEach(bytes ->
                        MemoryRecords.readableRecords(bytes).records().forEach(it -> values.add(Logs.value(it))));
        return values;
    }
}
