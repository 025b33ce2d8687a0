// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.log.disk.SimDisk;
import io.tailrace.log.recovery.DurableFile;
import io.tailrace.log.recovery.PartitionMetadata;
import java.nio.file.Path;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** A node deletes a log with another topic's id, so damage must not change that id. */
class DamagedTopicIdTest {

    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final Uuid TOPIC_ID = Uuid.fromString("DHKqVXIKTvY8HJUXzk52HQ");
    private static final Path DATA = Path.of("/data");
    private static final Path FILE = DATA.resolve("t-0").resolve(PartitionMetadata.FILE);

    @Test
    void aStartAfterACrashRepairsChangedBits() {
        for (int bit = 0; bit < 8 * PartitionMetadata.encode(TOPIC_ID).length; bit++) {
            SimDisk disk = new SimDisk();
            ShardLog shard = Logs.open(disk, DATA, LogConfig.DEFAULT);
            PartitionLog log = shard.create(PARTITION, TOPIC_ID, LogConfig.DEFAULT, 0);
            log.startEpoch(0);
            Logs.append(log, Batches.of(0, "v"));
            Logs.commit(shard);
            disk.flipBit(FILE, bit);
            if (bit % 2 == 1) {
                disk.flipBit(FILE, bit / 2);
            }

            ShardLog again = Logs.open(disk, DATA, LogConfig.DEFAULT);
            log = again.partition(PARTITION).orElseThrow();

            assertThat(log.topicId()).as("bit " + bit).isEqualTo(TOPIC_ID);
            assertThat(Logs.values(log, 0, 1, 1_000)).containsExactly("v");
            assertThat(DurableFile.read(disk, FILE).flatMap(PartitionMetadata::decode))
                    .contains(TOPIC_ID);
        }
    }
}
