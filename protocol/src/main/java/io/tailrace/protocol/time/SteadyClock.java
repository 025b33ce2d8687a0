// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.time;

import java.util.concurrent.TimeUnit;

/**
 * A monotonic clock in milliseconds. It starts at the system clock's time and ignores its later steps, so that a step
 * ends no lock, session or timeout. Its times are valid only in this process: send or store a duration or a timestamp
 * instead. Thread-safe.
 */
public final class SteadyClock {

    private static final long START_MS = System.currentTimeMillis();
    private static final long START_NANOS = System.nanoTime();

    private SteadyClock() {}

    public static long nowMs() {
        return START_MS + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - START_NANOS);
    }

    /** Converts a time of this clock to the system clock. */
    public static long toSystemMs(long steadyMs) {
        return System.currentTimeMillis() - nowMs() + steadyMs;
    }
}
