// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.machine;

/**
 * Measures the time in which its thread was able to run. A thread that was paused or blocked has not read its messages,
 * so it must not take that time for the silence of others.
 *
 * <p>This clock never runs faster than the steady clock. Its owner must read it at least once in each {@code maxStepMs}.
 */
public final class RunningClock {

    private final long maxStepMs;
    private long steadyMs;
    private long runningMs;

    /** @param maxStepMs the time between two readings counts up to this limit */
    public RunningClock(long maxStepMs, long nowMs) {
        this.maxStepMs = maxStepMs;
        this.steadyMs = nowMs;
        this.runningMs = nowMs;
    }

    /** Returns the running time at the given time of the steady clock. */
    public long at(long nowMs) {
        if (nowMs > steadyMs) {
            runningMs += Math.min(nowMs - steadyMs, maxStepMs);
            steadyMs = nowMs;
        }
        return runningMs;
    }
}
