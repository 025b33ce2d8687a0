// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class CheckpointTiersTest {

    /** The state of each partition when a file was written, by file. File 0 is the whole checkpoint. */
    private final Map<Integer, Map<TopicPartition, Integer>> files = new HashMap<>();

    private final Map<TopicPartition, Integer> now = new HashMap<>();
    private final CheckpointTiers tiers = new CheckpointTiers();
    private int version;
    private long written;

    @Test
    void theFilesYieldTheNewestEntryOfEachPartition() {
        Random random = new Random(5);
        for (int step = 0; step < 5_000; step++) {
            int some = random.nextInt(20) == 0 ? random.nextInt(60) : 1;
            change(IntStream.range(0, some)
                    .mapToObj(i -> partition(random.nextInt(300)))
                    .distinct()
                    .toList());
            assertThat(onDisk()).isEqualTo(now);
        }
        assertThat(files).hasSizeGreaterThan(3);
    }

    @Test
    void aChangeCostsTheSameAmongTenTimesThePartitions() {
        assertThat(writtenFor(20_000) / 20_000).isLessThan(2 * writtenFor(2_000) / 2_000);
    }

    private static long writtenFor(int partitions) {
        CheckpointTiersTest run = new CheckpointTiersTest();
        for (int i = 0; i < partitions; i++) {
            run.change(List.of(partition(i)));
        }
        return run.written;
    }

    private static TopicPartition partition(int number) {
        return new TopicPartition("t", number);
    }

    private void change(List<TopicPartition> changed) {
        version++;
        changed.forEach(partition -> now.put(partition, version));
        Optional<CheckpointTiers.Part> part = tiers.add(changed, now.size());
        Map<TopicPartition, Integer> content = new HashMap<>();
        part.map(it -> (Iterable<TopicPartition>) it.partitions())
                .orElse(now.keySet())
                .forEach(partition -> content.put(partition, now.get(partition)));
        if (part.isEmpty()) {
            files.clear();
        }
        files.put(part.map(CheckpointTiers.Part::tier).orElse(0), content);
        written += content.size();
    }

    private Map<TopicPartition, Integer> onDisk() {
        Map<TopicPartition, Integer> newest = new HashMap<>();
        files.values()
                .forEach(file -> file.forEach((partition, version) -> newest.merge(partition, version, Math::max)));
        return newest;
    }
}
