// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.time;

import io.vertx.core.Vertx;

/**
 * Aligns a node's periodic tasks to the same moments, so an idle event loop wakes once for all of them. Waking is the expensive
 * part, because the thread's data has left the caches. The moments follow the clock, so the heartbeats of nodes with equal clocks
 * also wake the controller only once. Safe from any thread.
 */
public final class Metronome {

    /** The last part of a period, of so many, belongs to the next one. */
    private static final int ALL_BUT = 32;

    private Metronome() {}

    /**
     * As {@link Vertx#setPeriodic}; the first time comes sooner than after a whole period.
     *
     * @return to cancel it by
     */
    public static long setPeriodic(Vertx vertx, long periodMs, Runnable work) {
        return vertx.setPeriodic(untilNextMs(periodMs), periodMs, id -> work.run());
    }

    /**
     * Until the next of those moments that are a period apart. One that has all but come counts as past: what it was to bring has just happened, by a clock that is a
     * little ahead.
     */
    public static long untilNextMs(long periodMs) {
        return untilNextMs(System.currentTimeMillis(), periodMs);
    }

    static long untilNextMs(long nowMs, long periodMs) {
        long untilMs = periodMs - nowMs % periodMs;
        return untilMs < periodMs / ALL_BUT ? untilMs + periodMs : untilMs;
    }
}
