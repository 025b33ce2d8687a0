// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.coordinator;

import java.util.concurrent.TimeUnit;

/**
 * A clock that starts with the system clock's time and does not follow its later steps, so that a step ends no lock and no session.
 */
public final class SteadyClock {

    private static final long START_MS = System.currentTimeMillis();
    private static final long START_NANOS = System.nanoTime();

    private SteadyClock() {}

    public static long nowMs() {
        return START_MS + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - START_NANOS);
    }

    /** A moment of this clock as the system clock shows it now. */
    public static long toSystemMs(long steadyMs) {
        return steadyMs + System.currentTimeMillis() - nowMs();
    }
}
