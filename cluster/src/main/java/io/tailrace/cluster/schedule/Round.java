// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.schedule;

import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.cluster.store.StoreReader;
import io.tailrace.cluster.store.StoreSnapshot;
import io.tailrace.log.LogConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The schedules that one {@link Intent} covers, divided into one batch for each partition of the target. */
public final class Round {
    static final int MAX_RECORDS = 4_000;
    private static final int MAX_HEAP_BYTES = 4 << 20;
    private static final int MAX_BATCHES = 256;

    /** The size of a tombstone in a batch, without its key. */
    private static final int TOMBSTONE_BYTES = 12;

    /** The estimated heap overhead of a record, and below of a header. */
    private static final int RECORD_HEAP_BYTES = 400;

    private static final int HEADER_HEAP_BYTES = 160;

    /**
     * @param partition the partition of the scheduling topic
     * @param partitions the scheduling topic's partition count
     */
    public record Route(int partition, int partitions, String target, int targetPartitions) {
        int partitionOf(Waiting schedule) {
            return ScheduleTopics.targetPartition(schedule.key(), partition, partitions, targetPartitions);
        }
    }

    private final Route route;
    private final long readOffset;
    private final long fromDueMs;
    private final long fromOffset;
    private final List<Waiting> all = new ArrayList<>();
    private final NavigableMap<Integer, List<Waiting>> batches = new TreeMap<>();
    private final Map<Integer, Long> batchBytes = new HashMap<>();
    private long tombstoneBytes;
    private long heapBytes;

    private Round(Route route, long readOffset, long fromDueMs, long fromOffset) {
        this.route = route;
        this.readOffset = readOffset;
        this.fromDueMs = fromDueMs;
        this.fromOffset = fromOffset;
    }

    /**
     * Chooses the first due schedules, as many as the batches of both topics hold. A round has no holes, because an intent names only its
     * bounds. So it ends before a schedule that the target refuses.
     *
     * @param delivered schedules whose tombstones will be written together with this round's intent
     * @param refusals has the schedules to pass
     */
    public static Round ofDue(
            StoreSnapshot store,
            Route route,
            List<Waiting> delivered,
            Refusals refusals,
            LogConfig own,
            LogConfig target,
            long wallMs) {
        RefusedSchedules passed = refusals.passed();
        Round round = new Round(route, store.offset(), passed.nextDueMs(), passed.nextOffset());
        Set<Long> skipped = delivered.stream().map(Waiting::offset).collect(Collectors.toSet());
        // One batch has the tombstones of a round and the intent of the next.
        int half = (ScheduleRules.maxRecordsBytes(own) - Intent.BASE_BYTES) / 2;
        int maxBatchBytes = ScheduleRules.maxRecordsBytes(target);
        ScheduleStore.scan(store, round.fromDueMs, round.fromOffset, wallMs, it -> {
            if (skipped.contains(it.offset())) {
                return true;
            }
            boolean endsRound = round.all.size() >= refusals.maxRecords()
                    || refusals.cause(it, target).isPresent();
            return !endsRound && round.addIfFits(it, half, maxBatchBytes);
        });
        return round;
    }

    /** Chooses the first due schedules, as many as one batch of tombstones can cancel. The round has no target. */
    public static Round toCancel(StoreReader store, LogConfig own, long untilMs) {
        Round round = new Round(new Route(0, 1, "", 1), 0, 0, 0);
        int maxBytes = ScheduleRules.maxRecordsBytes(own) - Intent.BASE_BYTES;
        ScheduleStore.scan(store, 0, 0, untilMs, it -> round.addIfFits(it, maxBytes, Integer.MAX_VALUE));
        return round;
    }

    /** Returns the waiting schedules that an intent covers. */
    public static Round of(StoreReader store, Intent intent, int partition, int partitions) {
        Round round = new Round(
                new Route(partition, partitions, intent.target(), intent.targetPartitions()),
                intent.readOffset(),
                intent.fromDueMs(),
                intent.fromOffset());
        Set<Integer> open =
                intent.batches().stream().map(Intent.Batch::partition).collect(Collectors.toSet());
        ScheduleStore.scan(store, intent.fromDueMs(), intent.fromOffset(), intent.lastDueMs(), it -> {
            if (it.dueMs() == intent.lastDueMs() && it.offset() > intent.lastOffset()) {
                return false;
            }
            int to = round.route.partitionOf(it);
            if (it.offset() < intent.readOffset() && open.contains(to)) {
                round.add(it, to);
            }
            return true;
        });
        return round;
    }

    private boolean addIfFits(Waiting schedule, int maxOwnBytes, int maxBatchBytes) {
        int to = route.partitionOf(schedule);
        boolean fits = all.isEmpty()
                || (all.size() < MAX_RECORDS
                        && heapBytes < MAX_HEAP_BYTES
                        && tombstoneBytes + TOMBSTONE_BYTES + schedule.key().remaining() <= maxOwnBytes
                        && batchBytes.getOrDefault(to, 0L) + schedule.sizeBytes() <= maxBatchBytes
                        && (batches.containsKey(to)
                                || batches.size() < Math.min(MAX_BATCHES, maxOwnBytes / Intent.BATCH_BYTES)));
        if (fits) {
            add(schedule, to);
        }
        return fits;
    }

    private void add(Waiting schedule, int to) {
        all.add(schedule);
        batches.computeIfAbsent(to, first -> new ArrayList<>()).add(schedule);
        batchBytes.merge(to, (long) schedule.sizeBytes(), Long::sum);
        tombstoneBytes += TOMBSTONE_BYTES + schedule.key().remaining();
        // The batch and the message to its leader are two more copies.
        heapBytes += 3L * schedule.sizeBytes()
                + RECORD_HEAP_BYTES
                + (long) HEADER_HEAP_BYTES * schedule.record().headers().length;
    }

    public List<Waiting> all() {
        return all;
    }

    /** Returns the partitions of the target that get records. */
    public Set<Integer> partitions() {
        return batches.keySet();
    }

    public List<Waiting> batch(int partition) {
        return batches.getOrDefault(partition, List.of());
    }

    public long heapBytes() {
        return heapBytes;
    }

    /** The round must not be empty. */
    public Intent intent(List<Intent.Batch> slots) {
        return new Intent(
                route.target,
                route.targetPartitions,
                readOffset,
                all.getLast().dueMs(),
                all.getLast().offset(),
                fromDueMs,
                fromOffset,
                slots);
    }
}
