// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

/**
 * Limits log lines per second and counts the suppressed ones, so that invalid traffic cannot fill a disk. Not
 * thread-safe.
 */
public final class LogLimiter {

    private static final long WINDOW_MS = 1000;

    private final int perWindow;
    private final long lengthMs;
    private long windowMs = Long.MIN_VALUE;
    private int used;
    private long suppressed;

    public LogLimiter(int perSecond) {
        this(perSecond, WINDOW_MS);
    }

    public LogLimiter(int perWindow, long lengthMs) {
        this.perWindow = perWindow;
        this.lengthMs = lengthMs;
    }

    /** Returns true if a line may be logged now. */
    public boolean allows(long nowMs) {
        if (windowMs == Long.MIN_VALUE || nowMs - windowMs >= lengthMs) {
            windowMs = nowMs;
            used = 0;
        }
        if (used < perWindow) {
            used++;
            return true;
        }
        suppressed++;
        return false;
    }

    /** Returns the number of lines suppressed since the last call. */
    long takeSuppressed() {
        long count = suppressed;
        suppressed = 0;
        return count;
    }
}
