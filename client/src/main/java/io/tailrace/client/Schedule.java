// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.tailrace.client.internal.consume.Claim;
import io.tailrace.client.internal.consume.FinishedOffsets;
import io.tailrace.client.internal.records.RawRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which records of a {@link ProcessingRun} start next. Pure.
 *
 * <p>A <i>lane</i> has the records that must run in order, such as those of a key. Partitions take turns, and each starts
 * its lowest offset whose lane is free. That keeps the work close to the committed offset, and gives the busiest key,
 * which bounds the total time, a slot whenever it can use one.
 *
 * <p>A record enters its lane only if a commit can still describe its partition's unfinished offsets.
 */
final class Schedule {

    /** The unfinished records of one assignment of a partition. */
    static final class Partition {

        final Claim ledger;
        private final Deque<Item> pending = new ArrayDeque<>();
        private final Queue<Lane> ready = new PriorityQueue<>();

        /** The end of the list of unfinished records that have entered their lanes. */
        private @Nullable Item last;

        private long metadataBits;
        private long bytes;
        private int waiting;
        private boolean hasTurn;

        Partition(Claim ledger) {
            this.ledger = ledger;
        }

        long bytes() {
            return bytes;
        }

        /** Returns the number of records that have not started. */
        int waiting() {
            return waiting;
        }

        /** Returns true if further records could not start before some have finished. */
        boolean isFull() {
            return !pending.isEmpty();
        }
    }

    static final class Item {

        final RawRecord record;
        final Partition partition;
        private final int bytes;
        private @Nullable Item before;
        private @Nullable Item after;
        private @Nullable Item nextInLane;

        private Item(RawRecord record, Partition partition) {
            this.record = record;
            this.partition = partition;
            this.bytes = record.heapBytes();
        }

        Claim ledger() {
            return partition.ledger;
        }
    }

    /** A busy lane outlives its assignment, so that a partition that comes back waits for its cancelled calls. */
    static final class Lane implements Comparable<Lane> {

        private final Object key;
        private @Nullable Item head;
        private @Nullable Item tail;
        private long headOffset;
        private int size;
        private boolean isBusy;

        private Lane(Object key) {
            this.key = key;
        }

        private void add(Item item) {
            if (tail == null) {
                head = item;
                headOffset = item.record.offset();
            } else {
                tail.nextInLane = item;
            }
            tail = item;
            size++;
        }

        private Item remove() {
            Item item = Objects.requireNonNull(head);
            head = item.nextInLane;
            item.nextInLane = null;
            if (head == null) {
                tail = null;
            } else {
                headOffset = head.record.offset();
            }
            size--;
            return item;
        }

        @Override
        public int compareTo(Lane other) {
            return Long.compare(headOffset, other.headOffset);
        }
    }

    /** The records of one call, and the lanes that they keep busy until {@link #release}. */
    record Batch(List<Item> items, List<Lane> lanes) {}

    private final Function<RawRecord, Object> laneOf;
    private final long maxMetadataBits;
    private final Map<Object, Lane> lanes = new HashMap<>();
    private final Deque<Partition> turns = new ArrayDeque<>();

    /** The lanes of the batch that is being taken which have more records. */
    private final Queue<Lane> continued = new PriorityQueue<>();

    private int available;

    Schedule(Function<RawRecord, Object> laneOf, long maxMetadataBits) {
        this.laneOf = laneOf;
        this.maxMetadataBits = maxMetadataBits;
    }

    /** Returns the number of records in free lanes. */
    int available() {
        return available;
    }

    /** Returns true if a partition with available records passes the test. */
    boolean anyAvailable(Predicate<Partition> test) {
        return turns.stream().anyMatch(test);
    }

    void add(Partition partition, RawRecord record) {
        Item item = new Item(record, partition);
        partition.bytes += item.bytes;
        partition.waiting++;
        partition.pending.add(item);
        admit(partition);
    }

    private void admit(Partition partition) {
        while (!partition.pending.isEmpty()
                && partition.metadataBits + bits(partition.last, partition.pending.peek()) <= maxMetadataBits) {
            Item item = partition.pending.remove();
            link(partition, partition.last, item);
            partition.last = item;
            Lane lane = lanes.computeIfAbsent(laneOf.apply(item.record), Lane::new);
            lane.add(item);
            if (!lane.isBusy) {
                available++;
                if (lane.size == 1) {
                    offer(partition, lane);
                }
            }
        }
    }

    private static int bits(@Nullable Item before, @Nullable Item after) {
        return before == null || after == null
                ? 0
                : FinishedOffsets.maxBits(after.record.offset() - before.record.offset());
    }

    private static void link(Partition partition, @Nullable Item before, @Nullable Item after) {
        partition.metadataBits += bits(before, after);
        if (before != null) {
            before.after = after;
        }
        if (after != null) {
            after.before = before;
        } else {
            partition.last = before;
        }
    }

    private void offer(Partition partition, Lane lane) {
        partition.ready.add(lane);
        if (!partition.hasTurn) {
            partition.hasTurn = true;
            turns.add(partition);
        }
    }

    /** Takes up to this many available records. Those of each partition are in the order of their offsets. */
    Batch take(int maxRecords) {
        Batch batch = new Batch(new ArrayList<>(Math.min(maxRecords, available)), new ArrayList<>(1));
        while (batch.items().size() < maxRecords && !turns.isEmpty()) {
            Partition partition = turns.remove();
            takeFrom(partition, batch, maxRecords);
            partition.hasTurn = !partition.ready.isEmpty();
            if (partition.hasTurn) {
                turns.add(partition);
            }
        }
        return batch;
    }

    private void takeFrom(Partition partition, Batch batch, int maxRecords) {
        Queue<Lane> ready = partition.ready;
        while (batch.items().size() < maxRecords && !(ready.isEmpty() && continued.isEmpty())) {
            boolean isNew =
                    continued.isEmpty() || !ready.isEmpty() && ready.element().compareTo(continued.element()) < 0;
            Lane lane = isNew ? ready.remove() : continued.remove();
            if (isNew) {
                lane.isBusy = true;
                available -= lane.size;
                batch.lanes().add(lane);
            }
            batch.items().add(lane.remove());
            partition.waiting--;
            if (lane.size > 0) {
                continued.add(lane);
            }
        }
        continued.clear();
    }

    /** Forgets a taken record, which is finished or left to the partition's next owner. */
    void remove(Item item) {
        Partition partition = item.partition;
        partition.bytes -= item.bytes;
        partition.metadataBits -= bits(item.before, item) + bits(item, item.after);
        link(partition, item.before, item.after);
        item.before = null;
        item.after = null;
        admit(partition);
    }

    void release(List<Lane> busy) {
        for (Lane lane : busy) {
            lane.isBusy = false;
            available += lane.size;
            if (lane.head == null) {
                lanes.remove(lane.key);
            } else {
                offer(lane.head.partition, lane);
            }
        }
    }

    /** Forgets the records that have not started. Call it before adding those of the partition's next assignment. */
    void drop(Partition partition) {
        partition.pending.clear();
        partition.ready.clear();
        turns.remove(partition);
        lanes.values().removeIf(lane -> {
            while (lane.head != null && lane.head.partition.equals(partition)) {
                remove(lane.remove());
                available -= lane.isBusy ? 0 : 1;
            }
            return lane.size == 0 && !lane.isBusy;
        });
    }
}
