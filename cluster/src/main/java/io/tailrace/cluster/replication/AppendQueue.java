// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Queues append requests while a {@link ReplicaWindow} is full, that is, while a replica has too many unconfirmed
 * bytes. Each sender (a client connection) gets an equal share of the bytes that pass, by self-clocked fair queueing.
 * The requests of one sender keep their order.
 *
 * <p>A sender may overtake a blocked sender, so that a slow follower delays only its own partitions. The overtaking
 * sender may use only half of each window. The other half is reserved for the sender at the head of the queue, which
 * would otherwise starve if it needs room in several windows at once.
 *
 * <p>The queue has no bound of its own: the listener and the gateway bound the bytes of open requests.
 *
 * @param <T> the host's handle for a request
 */
public final class AppendQueue<T> {

    /**
     * A request up to this size may be appended although a replica's limit on unconfirmed bytes is reached, so that a
     * low-volume producer does not wait behind a bulk load.
     */
    static final int SMALL_BYTES = 16 << 10;

    private static final double PASSING_USAGE = 0.5;

    /** Finds the replica whose limit on unconfirmed bytes keeps a request from being appended. */
    @FunctionalInterface
    public interface Gate<T> {
        /**
         * Returns the full window that blocks the first blocked partition of the request, or null if the request may be
         * appended. See {@link ReplicaWindows#blocker}.
         */
        @Nullable
        ReplicaWindow blocker(T request, double maxUsage);
    }

    private record Entry<T>(T request, long bytes) {}

    private static final class Flow<T> {
        final Object sender;
        final ArrayDeque<Entry<T>> entries = new ArrayDeque<>();

        /**
         * The virtual finish time of this sender's first request, as in fair queueing: it advances by bytes, and the
         * sender with the lowest value is served first.
         */
        long due;

        /** Breaks ties between senders with the same virtual finish time, in the order in which they were scheduled. */
        long sequence;

        Flow(Object sender) {
            this.sender = sender;
        }
    }

    private final Map<Object, Flow<T>> bySender = new HashMap<>();
    private final TreeSet<Flow<T>> byDue =
            new TreeSet<>(Comparator.<Flow<T>>comparingLong(flow -> flow.due).thenComparingLong(flow -> flow.sequence));
    private long virtualTime;
    private long nextSequence;

    public boolean isEmpty() {
        return byDue.isEmpty();
    }

    /** Returns true if the request may be appended at once. Otherwise it is queued for {@link #drain}. */
    public boolean offer(Object sender, T request, long bytes, Gate<T> gate) {
        Flow<T> flow = isEmpty() ? null : bySender.get(sender);
        if (flow != null) {
            flow.entries.add(new Entry<>(request, bytes));
            return false;
        }
        ReplicaWindow blocker = gate.blocker(request, isEmpty() ? 1 : PASSING_USAGE);
        if (blocker == null || (bytes <= SMALL_BYTES && blocker.borrow(bytes))) {
            return true;
        }
        flow = new Flow<>(sender);
        flow.entries.add(new Entry<>(request, bytes));
        bySender.put(sender, flow);
        schedule(flow);
        return false;
    }

    /**
     * Removes each queued request that no replica's window blocks any more, and passes it to {@code append}. The
     * callback must add the request's bytes to the windows before it returns.
     *
     * @return the window that blocks the first remaining request, or null if the queue is empty
     */
    public @Nullable ReplicaWindow drain(Gate<T> gate, Consumer<T> append) {
        ReplicaWindow firstBlocker = null;
        Flow<T> skipped = null;
        while (!isEmpty()) {
            Flow<T> flow = skipped == null ? byDue.first() : byDue.higher(skipped);
            if (flow == null) {
                break;
            }
            ReplicaWindow blocker = gate.blocker(flow.entries.element().request, skipped == null ? 1 : PASSING_USAGE);
            if (blocker == null) {
                append.accept(take(flow));
            } else {
                firstBlocker = firstBlocker == null ? blocker : firstBlocker;
                skipped = flow;
            }
        }
        return firstBlocker;
    }

    /** Removes and returns all requests of a sender. Removes none unless all of them match {@code mayRemove}. */
    public List<T> remove(Object sender, Predicate<T> mayRemove) {
        Flow<T> flow = bySender.get(sender);
        List<T> requests = flow == null
                ? List.of()
                : flow.entries.stream().map(Entry::request).toList();
        if (flow == null || !requests.stream().allMatch(mayRemove)) {
            return List.of();
        }
        bySender.remove(sender);
        byDue.remove(flow);
        return requests;
    }

    private T take(Flow<T> flow) {
        byDue.remove(flow);
        virtualTime = Math.max(virtualTime, flow.due);
        T request = flow.entries.remove().request;
        if (flow.entries.isEmpty()) {
            bySender.remove(flow.sender);
        } else {
            schedule(flow);
        }
        return request;
    }

    private void schedule(Flow<T> flow) {
        flow.due = virtualTime + flow.entries.element().bytes;
        flow.sequence = nextSequence++;
        byDue.add(flow);
    }
}
