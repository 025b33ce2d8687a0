// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.tailrace.broker.config.HttpConfig;

/**
 * Divides the time of a stop. Browsers move first, then partitions, and writes to durable streams get what is left. The
 * last part is reserved for closing connections and logs, so that a supervisor never has to kill a node before that.
 *
 * @param shutdownWaitMs the value of {@code controlled.shutdown.wait.ms}
 * @param moveMs the value of {@code http.shutdown.move.ms}
 */
record StopBudget(long shutdownWaitMs, long moveMs) {

    /** Covers the drains of the gateway, the listeners and the event log, 5 s each, and the sync of a slow disk. */
    private static final long CLOSE_MS = 25_000;

    /** Returns the maximum time of the whole stop. The Debian unit, the Compose files and the chart allow as much. */
    long timeoutMs() {
        return shutdownWaitMs + Broker.STOP_TIMEOUT_MS + Math.max(0, moveMs - HttpConfig.DEFAULT_MOVE_MS);
    }

    /** Returns how long a stop that has already taken this time may wait for clients. It is positive, as timers require. */
    long drainTimeoutMs(long elapsedMs) {
        return Math.max(1, timeoutMs() - CLOSE_MS - elapsedMs);
    }
}
