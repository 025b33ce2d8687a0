// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.time;

import io.vertx.core.Vertx;

/**
 * Aligns a node's periodic tasks, so an idle event loop wakes once for all of them. Waking is the expensive part,
 * because the thread's data has left the caches. Ticks are multiples of the period on the system clock, so the
 * heartbeats of nodes with equal clocks also wake the controller only once. Thread-safe.
 */
public final class Metronome {

    /** A tick is skipped if it is less than the period divided by this number away. */
    private static final int SKIP_DIVISOR = 32;

    private Metronome() {}

    /**
     * Works like {@link Vertx#setPeriodic}, but the first run is at the next tick.
     *
     * @return the timer's id
     */
    public static long setPeriodic(Vertx vertx, long periodMs, Runnable work) {
        return vertx.setPeriodic(untilNextMs(periodMs), periodMs, id -> work.run());
    }

    /**
     * Returns the time until the next tick. Skips a tick that is very close, because the caller has just run for it by
     * a timer that fired slightly early.
     */
    public static long untilNextMs(long periodMs) {
        return untilNextMs(System.currentTimeMillis(), periodMs);
    }

    static long untilNextMs(long nowMs, long periodMs) {
        long untilMs = periodMs - nowMs % periodMs;
        return untilMs < periodMs / SKIP_DIVISOR ? untilMs + periodMs : untilMs;
    }
}
