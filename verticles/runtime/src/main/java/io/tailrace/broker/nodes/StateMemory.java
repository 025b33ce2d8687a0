// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Shareable;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the estimated heap that one kind of stored state takes on this node, and its limit. The shards that hold the
 * state update it, and the metrics read it. Thread-safe.
 */
public final class StateMemory implements Shareable {

    /** The kinds of state that clients create on a node. {@code docs/operations/sizing.md} has the cost of each entry. */
    public enum Kind {
        PRODUCERS("producers", 8),
        GROUPS("groups", 3),
        TRANSACTIONS("transactions", 8),
        SHARE_PARTITIONS("share-partitions", 16);

        private final String label;
        private final int heapDivisor;

        Kind(String label, int heapDivisor) {
            this.label = label;
            this.heapDivisor = heapDivisor;
        }

        /** Returns the name in metrics and log lines. */
        public String label() {
            return label;
        }

        /** Returns the share of this process's heap. */
        public long maxBytes() {
            return Runtime.getRuntime().maxMemory() / heapDivisor;
        }
    }

    private static final long WARNING_INTERVAL_MS = 60_000;

    private final Kind kind;
    private final long maxBytes;
    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong overflows = new AtomicLong();
    private final AtomicLong nextWarningMs = new AtomicLong(Long.MIN_VALUE);
    private final AtomicLong nextOverflowWarningMs = new AtomicLong(Long.MIN_VALUE);
    private volatile long limitBytes;

    public StateMemory(Kind kind, long maxBytes) {
        this.kind = kind;
        this.maxBytes = maxBytes;
        this.limitBytes = maxBytes;
    }

    /** Returns the one instance for this kind on the node that {@code vertx} runs. */
    public static StateMemory of(Vertx vertx, Kind kind) {
        return vertx.sharedData()
                .<String, StateMemory>getLocalMap(StateMemory.class.getName())
                .computeIfAbsent(kind.label(), label -> new StateMemory(kind, kind.maxBytes()));
    }

    public Kind kind() {
        return kind;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    /** @param bytes negative if the state has shrunk */
    public void add(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /** Returns the size at which existing entries may no longer grow. */
    public long maxBytes() {
        return maxBytes;
    }

    /** Returns the size at which new entries are rejected or old ones evicted. */
    public long limitBytes() {
        return limitBytes;
    }

    /** Sets {@link #limitBytes} to this fraction of {@link #maxBytes}. */
    public void limitTo(double fraction) {
        limitBytes = (long) (maxBytes * fraction);
    }

    /** Returns how many requests were rejected, or entries evicted, because of the limit. */
    public long overflows() {
        return overflows.get();
    }

    public void overflowed(long count) {
        overflows.addAndGet(count);
    }

    /**
     * Returns true at most once a minute, so that a flood of requests does not flood the log.
     *
     * @param isOverflow these warnings have their own minute, so that an early warning does not hide them
     */
    public boolean shouldWarn(long nowMs, boolean isOverflow) {
        AtomicLong due = isOverflow ? nextOverflowWarningMs : nextWarningMs;
        long next = due.get();
        return nowMs >= next && due.compareAndSet(next, nowMs + WARNING_INTERVAL_MS);
    }
}
