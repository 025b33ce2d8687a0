// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** A read of recent records finds them from memory, however long the log is. Counted, not timed. */
class TailReadsTest {

    private static final int LOGS = 5;
    private static final LogConfig ALL_INDEXED = LogConfig.from(Map.of("index.interval.bytes", "0"));

    private final SimDisk disk = new SimDisk();
    private final ShardLog shard = Logs.open(disk, Path.of("/data"), ALL_INDEXED);
    private final List<PartitionLog> logs = new ArrayList<>();

    TailReadsTest() {
        for (int partition = 0; partition < LOGS; partition++) {
            logs.add(shard.create(new TopicPartition("t", partition), new Uuid(1, partition + 1), ALL_INDEXED, 0));
        }
        for (int turn = 0; turn < 2_000; turn++) { // several pages of each index
            write(turn);
        }
    }

    @Test
    void aFollowerReadsOneHeader() {
        long before = disk.reads();
        for (int turn = 0; turn < 100; turn++) {
            for (PartitionLog log : logs) {
                long end = log.logEndOffset();
                Logs.append(log, Batches.of(turn, "more"));
                Logs.commit(shard);
                assertThat(readTo(log, end, end + 1)).isEqualTo(end + 1);
            }
        }
        assertThat(disk.reads() - before).isEqualTo(100L * LOGS);
    }

    /** Records that are not committed yet are beyond the end of a consumer's read. */
    @Test
    void aReadUpToTheHighWatermarkReadsOneHeader() {
        long before = disk.reads();
        for (int turn = 0; turn < 100; turn++) {
            for (PartitionLog log : logs) {
                long end = log.logEndOffset();
                write(turn);
                write(turn);
                assertThat(readTo(log, end, end + 1)).isEqualTo(end + 1);
            }
        }
        assertThat(disk.reads() - before).isEqualTo(100L * LOGS);
    }

    private void write(int turn) {
        logs.forEach(log -> Logs.append(log, Batches.of(turn, "value")));
        Logs.commit(shard);
    }

    private static long readTo(PartitionLog log, long offset, long toExclusive) {
        LogRead.Records found = (LogRead.Records) log.read(offset, 1 << 20, toExclusive, true);
        assertThat(found.baseOffset()).isEqualTo(offset);
        found.release();
        return found.endOffset();
    }
}
