// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.schedule.ScheduleRules;
import io.tailrace.protocol.schedule.DueTime;
import io.tailrace.protocol.schedule.SchedulePause;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/** The waiting records of one partition of a scheduling topic. They become due by the broker's time. */
final class MemorySchedules {
    private record Entry(long dueMs, Record record) {}

    private final MemoryTopics topics;
    private final TopicPartition partition;
    private final Map<ByteBuffer, Entry> waiting = new LinkedHashMap<>();

    /** The broker's time at the base offset of each batch that has not been read. */
    private final NavigableMap<Long, Long> writtenMs = new TreeMap<>();

    /** How far the broker's time has been moved ahead. */
    private long passedMs;

    MemorySchedules(MemoryTopics topics, TopicPartition partition) {
        this.topics = topics;
        this.partition = partition;
    }

    private TopicImage topic() {
        return Objects.requireNonNull(topics.find(partition.topic()));
    }

    /** Returns null if a node would accept a client's batch. */
    Append.@Nullable Result rejection(ByteBuffer batch, long wallMs) {
        TopicImage target = ScheduleTopics.destination(topic(), topics.image());
        return ScheduleRules.rejection(
                batch, MemorySettings.logConfig(target.configs()), wallMs + passedMs + 1, key -> {});
    }

    void onAppended(long baseOffset, long nowMs) {
        writtenMs.put(baseOffset, nowMs);
    }

    /** As on a node, records wait during a pause, for a missing target, and while a transaction is open in this partition. */
    void deliverDue(MemoryPartition log, BrokerLock broker) {
        passedMs = broker.nowMs() - broker.startMs();
        if (SchedulePause.of(topic().configs()) != SchedulePause.NONE) {
            return;
        }
        TopicImage target = topics.find(ScheduleTopics.target(topic().configs()));
        if (target == null || ScheduleTopics.targetDefect(target).isPresent() || log.endFor(true) < log.endOffset()) {
            return;
        }
        read(log, broker.startMs());
        long nowMs = broker.nowMs();
        for (Entry due : waiting.values().stream()
                .filter(it -> it.dueMs <= nowMs)
                .sorted(Comparator.comparingLong(Entry::dueMs))
                .toList()) {
            Record record = due.record;
            if (ScheduleRules.refusal(new SimpleRecord(record), MemorySettings.logConfig(target.configs()))
                    .isPresent()) {
                continue;
            }
            int to = ScheduleTopics.targetPartition(
                    record.key(),
                    partition.partition(),
                    topic().partitions().size(),
                    target.partitions().size());
            if (!topics.logs(target.name()).get(to).appendOwn(record.key(), record.value(), record.headers(), nowMs)) {
                return;
            }
            waiting.remove(record.key());
            log.appendOwn(record.key(), null, Record.EMPTY_HEADERS, nowMs);
        }
    }

    private void read(MemoryPartition log, long startMs) {
        if (writtenMs.isEmpty()) {
            return;
        }
        for (Record record : log.committedFrom(writtenMs.firstKey())) {
            waiting.remove(record.key());
            if (record.hasValue()) {
                long brokerMs = Objects.requireNonNull(writtenMs.floorEntry(record.offset()))
                        .getValue();
                // Applications take deliver-at from the real clock, which has run while the broker's stood still.
                // It has microseconds, which a due time rounds up and a timestamp rounds down.
                long wallMs = record.timestamp() + 1 + brokerMs - startMs;
                waiting.put(record.key(), new Entry(brokerMs + DueTime.of(record.headers(), wallMs) - wallMs, record));
            }
        }
        writtenMs.clear();
    }
}
