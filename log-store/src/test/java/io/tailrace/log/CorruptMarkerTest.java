// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static io.tailrace.log.Logs.SMALL;
import static io.tailrace.log.Logs.commit;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.producer.TransactionTerms;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A log has a plain record, an aborted transaction at offsets 1 and 2, and several segments of later records. */
class CorruptMarkerTest {

    private static final TopicPartition T0 = new TopicPartition("t", 0);
    private static final Path ROOT = Path.of("/data");
    private static final Path DIRECTORY = ROOT.resolve("t-0");
    private static final long PRODUCER = 7;

    /** The bytes of a marker after the type in its key: the value with its length, and the number of headers. */
    private static final int BYTES_AFTER_TYPE = 8;

    private final SimDisk disk = new SimDisk();
    private ShardLog shard;
    private PartitionLog log;
    private long markerEndBytes;

    @BeforeEach
    void writeTheLog() {
        shard = Logs.open(disk, ROOT, SMALL);
        log = shard.create(T0, new Uuid(1, 2), SMALL, 0);
        append(Batches.plain(1));
        append(Batches.transactional(PRODUCER, 0, 0, 1));
        append(Batches.marker(PRODUCER, 0, true, 0));
        markerEndBytes = log.sizeBytes();
        append(Batches.transactional(PRODUCER, 0, 1, 1));
        append(Batches.marker(PRODUCER, 0, false, 0));
        for (int i = 0; i < 40; i++) {
            append(Batches.plain(1));
        }
    }

    /** One flipped bit makes the record malformed, and the other turns the abort into a commit. */
    @ParameterizedTest
    @ValueSource(ints = {0, BYTES_AFTER_TYPE})
    void itsTransactionStaysUnstableAlsoAfterTheNextRestart(int bytesFromTheEnd) {
        corruptTheMarker(bytesFromTheEnd);
        assertThat(log.lastStableOffset(45)).isEqualTo(1);

        append(Batches.plain(1));
        shard.close();
        reopen();

        assertThat(log.lastStableOffset(46)).isEqualTo(1);
        assertThat(log.logEndOffset()).isEqualTo(46);
        assertThat(log.producers().hasCorruptMarker()).isTrue();
    }

    @Test
    void deletingTheMarkerMakesLaterRecordsStable() {
        corruptTheMarker(0);

        log.advanceLogStart(3);

        assertThat(log.lastStableOffset(45)).isEqualTo(45);
    }

    /** Also deletes the producer snapshots, so that the next start replays the marker. */
    private void corruptTheMarker(int bytesFromTheEnd) {
        shard.close();
        disk.flipBit(DIRECTORY.resolve("00000000000000000000.log"), 8 * (markerEndBytes - 1 - bytesFromTheEnd));
        disk.list(DIRECTORY).stream()
                .filter(name -> name.endsWith(".snapshot"))
                .forEach(name -> disk.delete(DIRECTORY.resolve(name)));
        reopen();
    }

    private void reopen() {
        shard = Logs.open(disk, ROOT, SMALL);
        log = shard.partition(T0).orElseThrow();
    }

    private void append(ByteBuffer batch) {
        batch.putLong(batch.position(), log.logEndOffset()).putInt(batch.position() + 12, 0); // offset and epoch
        assertThat(log.append(batch, 0, AppendOrigin.REPLICATION, TransactionTerms.NONE, 0))
                .isInstanceOf(AppendResult.Appended.class);
        commit(shard);
    }
}
