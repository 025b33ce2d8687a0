// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.health;

import java.util.stream.LongStream;

/** Defines a slow disk. The status names one at once, and the controller demotes its node if it stays slow. */
public final class SlowDisks {

    /** A disk that syncs faster than this is not slow, whatever the others do. */
    private static final long MIN_SLOW_MS = 100;

    /** A slow disk takes this many times as long as the median of the others. */
    private static final int SLOW_FACTOR = 5;

    private SlowDisks() {}

    /** Compares the typical duration of a sync on one node with those on the other nodes. */
    public static boolean isSlow(long syncMs, LongStream othersMs) {
        return syncMs >= MIN_SLOW_MS && syncMs >= SLOW_FACTOR * median(othersMs);
    }

    /** Returns the middle value, the greater one if there are two, or 0 if there is none. */
    public static long median(LongStream values) {
        long[] sorted = values.sorted().toArray();
        return sorted.length == 0 ? 0 : sorted[sorted.length / 2];
    }
}
