// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.internal.consume.AckLedger;
import io.tailrace.client.internal.records.RawRecord;
import io.tailrace.client.internal.records.RawRecords;
import io.tailrace.support.TestOptions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;

class ScheduleTest {

    private static final RawRecords.Origin ORIGIN =
            new RawRecords.Origin(new TopicPartition("t", 0), TimestampType.CREATE_TIME, Optional.empty());

    private final Schedule.Partition partition = new Schedule.Partition(new AckLedger(0));

    /** The timestamp stands for the key. */
    private static RawRecord record(long offset, int key) {
        return new RawRecord(ORIGIN, offset, key, new RecordHeaders(), null, null);
    }

    @Test
    void eachLaneKeepsItsOrderAndNoneWaitsWithoutNeed() {
        long seed = TestOptions.seed();
        Random random = new Random(seed);
        Schedule schedule = new Schedule(RawRecord::timestamp, Long.MAX_VALUE);
        List<RawRecord> waiting = new ArrayList<>();
        List<Schedule.Batch> running = new ArrayList<>();
        Set<Long> busy = new HashSet<>();
        for (int step = 0; step < 20_000; step++) {
            int dice = random.nextInt(3);
            if (dice == 0) {
                RawRecord record = record(step, random.nextInt(6));
                waiting.add(record);
                schedule.add(partition, record);
            } else if (dice == 1 && !running.isEmpty()) {
                Schedule.Batch done = running.remove(random.nextInt(running.size()));
                done.items().forEach(schedule::remove);
                done.items().forEach(item -> busy.remove(item.record.timestamp()));
                schedule.release(done.lanes());
            } else if (running.size() < 5) {
                List<RawRecord> free = waiting.stream()
                        .filter(record -> !busy.contains(record.timestamp()))
                        .toList();
                assertThat(schedule.available()).as("seed %d", seed).isEqualTo(free.size());
                int size = 1 + random.nextInt(4);
                Schedule.Batch batch = schedule.take(size);
                List<RawRecord> taken =
                        batch.items().stream().map(item -> item.record).toList();
                assertThat(taken)
                        .as("seed %d", seed)
                        .isEqualTo(free.stream().limit(size).toList());
                taken.forEach(record -> busy.add(record.timestamp()));
                waiting.removeAll(taken);
                running.add(batch);
            }
        }
    }

    @Test
    void aPartitionThatComesBackWaitsForItsCancelledCall() {
        Schedule schedule = new Schedule(RawRecord::timestamp, Long.MAX_VALUE);
        schedule.add(partition, record(0, 7));
        schedule.add(partition, record(1, 7));
        Schedule.Batch cancelled = schedule.take(1);
        schedule.drop(partition);
        schedule.add(new Schedule.Partition(new AckLedger(0)), record(0, 7));
        assertThat(schedule.available()).isZero();
        schedule.release(cancelled.lanes());
        assertThat(schedule.available()).isOne();
    }
}
