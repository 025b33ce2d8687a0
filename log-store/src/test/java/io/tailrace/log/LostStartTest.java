// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log tells first segments that somebody has removed from those that its retention has deleted. */
class LostStartTest {

    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final Path DATA = Path.of("/data");
    private static final LogConfig CONFIG =
            LogConfig.from(Map.of(TopicSettings.INTERNAL_SEGMENT_BYTES, "100", "retention.ms", "1000"));

    private SimDisk disk = new SimDisk();
    private ShardLog shard = Logs.open(disk, DATA, CONFIG);
    private PartitionLog log;

    @BeforeEach
    void writeFiveSegments() {
        log = shard.create(PARTITION, new Uuid(1, 1), CONFIG, 0);
        log.startEpoch(0);
        for (int i = 0; i < 5; i++) {
            Logs.append(log, Batches.of(100 * i, "v"));
            Logs.commit(shard);
        }
    }

    private void restart(boolean crashes, String... removed) {
        if (!crashes) {
            shard.close();
        }
        for (String name : removed) {
            assertThat(disk.delete(DATA.resolve("t-0").resolve(name))).isTrue();
        }
        disk.syncDirectory(DATA);
        disk = disk.afterCrash(new Random(1));
        shard = Logs.open(disk, DATA, CONFIG);
        log = shard.partition(PARTITION).orElseThrow();
        assertThat(Logs.values(log, 4, 5, 1_000)).containsExactly("v");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void remembersRemovedSegmentsUntilItsStartIsMoved(boolean crashes) {
        restart(false);
        restart(crashes, "00000000000000000000.log", "00000000000000000001.log");
        assertThat(log.logStartOffset()).isEqualTo(2);
        assertThat(log.orderedStartOffset()).isZero();

        restart(false);
        assertThat(log.orderedStartOffset()).isZero();

        log.advanceLogStart(3);
        assertThat(log.orderedStartOffset()).isEqualTo(3);
    }

    @Test
    void remembersRemovedSegmentsAfterATruncationAndACrash() {
        restart(false);
        restart(false, "00000000000000000000.log");
        log.truncateTo(4);

        disk = disk.afterCrash(new Random(1));
        log = Logs.open(disk, DATA, CONFIG).partition(PARTITION).orElseThrow();

        assertThat(log.logStartOffset()).isEqualTo(1);
        assertThat(log.orderedStartOffset()).isZero();
    }

    @Test
    void retentionLosesNothingIfTheCheckpointedStartIsInsideASegment() {
        log.truncateTo(2);
        Logs.append(log, Batches.of(200, "v", "v"));
        Logs.commit(shard);
        Logs.append(log, Batches.of(400, "v"));
        Logs.commit(shard);
        log.advanceLogStart(3);
        restart(false);
        assertThat(log.deleteOldSegments(1_250, 5)).isEqualTo(3);

        restart(true);

        assertThat(log.orderedStartOffset()).isEqualTo(4);
    }

    @Test
    void segmentsThatEndAtTheCheckpointedStartDoNotExplainRemovedOnes() {
        assertThat(log.deleteOldSegments(1_150, 5)).isEqualTo(2);
        Logs.commit(shard);

        restart(true, "00000000000000000002.log");

        assertThat(log.logStartOffset()).isEqualTo(3);
        assertThat(log.orderedStartOffset()).isEqualTo(2);
    }

    @Test
    void aTruncationToAStartThatNoCheckpointHasSurvivesAPowerCut() {
        restart(false);
        Logs.append(log, Batches.of(500, "v"));
        Logs.commit(shard);
        assertThat(log.deleteOldSegments(1_450, 6)).isEqualTo(5);
        log.truncateTo(5);
        // The old segment's new name has reached the disk, but the empty segment has not.
        disk.delete(DATA.resolve("t-0").resolve("00000000000000000005.log"));
        disk.syncDirectory(DATA.resolve("t-0"));

        disk = disk.afterCrash(new Random(1));
        log = Logs.open(disk, DATA, CONFIG).partition(PARTITION).orElseThrow();

        assertThat(log.logEndOffset()).isEqualTo(5);
        assertThat(log.isOnline()).isTrue();
        assertThat(log.orderedStartOffset()).isEqualTo(5);
    }

    @Test
    void truncatedSegmentsDoNotExplainRemovedOnes() {
        restart(false);
        log.truncateTo(1);
        for (int i = 1; i < 5; i++) {
            Logs.append(log, Batches.of(100 * i, "v"));
            Logs.commit(shard);
        }

        restart(true, "00000000000000000000.log", "00000000000000000001.log");

        assertThat(log.orderedStartOffset()).isZero();
    }

    @Test
    void remembersRemovedSegmentsInAnotherLogDirectory() {
        Path other = Path.of("/other");
        shard.close();
        disk.delete(DATA.resolve("t-0").resolve("00000000000000000000.log"));
        shard = ShardLog.open(
                LogDirectories.open(disk, List.of(DATA, other)), ShardLogConfig.of(0), any -> true, CONFIG, 0);
        log = shard.partition(PARTITION).orElseThrow();

        assertThat(shard.moves().want(PARTITION, other)).isTrue();
        for (CopyTicket piece = shard.moves().next(700);
                !piece.isEmpty();
                piece = shard.moves().next(700)) {
            piece.copy();
            shard.moves().copied(piece);
        }
        Logs.commit(shard);

        assertThat(log.logDirectory()).isEqualTo(other);
        assertThat(log.logStartOffset()).isEqualTo(1);
        assertThat(log.orderedStartOffset()).isZero();
    }

    @Test
    void noticesRemovedSegmentsThatNoCheckpointCovers() {
        restart(true, "00000000000000000000.log", "00000000000000000001.log");

        assertThat(log.hasLostStart()).isTrue();
        assertThat(log.orderedStartOffset()).isZero();
    }

    @Test
    void noticesRemovedSegmentsIfTheCheckpointIsGoneToo() {
        shard.close();
        disk.list(DATA).stream()
                .filter(name -> name.endsWith(".checkpoint"))
                .forEach(name -> disk.delete(DATA.resolve(name)));
        disk.delete(DATA.resolve("t-0").resolve("00000000000000000000.log"));

        log = Logs.open(disk, DATA, CONFIG).partition(PARTITION).orElseThrow();

        assertThat(log.logStartOffset()).isEqualTo(1);
        assertThat(log.orderedStartOffset()).isZero();
    }

    @Test
    void noticesThatTheCheckpointOfACleanStopWasRemoved() {
        shard.close();
        assertThat(LogDirectories.open(disk, List.of(DATA)).unmatched()).isEmpty();

        assertThat(disk.delete(DATA.resolve("shard-0.checkpoint"))).isTrue();

        assertThat(LogDirectories.open(disk, List.of(DATA)).unmatched()).containsExactly(PARTITION);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retentionLosesNothingEvenIfNoCheckpointHasItsStart(boolean crashes) {
        restart(false);
        assertThat(log.deleteOldSegments(1_150, 5)).isEqualTo(2);

        restart(crashes);

        assertThat(log.orderedStartOffset()).isEqualTo(2);
    }
}
