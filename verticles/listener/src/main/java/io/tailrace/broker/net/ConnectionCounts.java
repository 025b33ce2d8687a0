// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import java.util.HashMap;
import java.util.Map;

/** Counts open connections, in total and by address. Thread-safe. */
public final class ConnectionCounts {

    private final Map<String, Integer> byIp = new HashMap<>();
    private int total;

    /**
     * Counts a connection from {@code ip} if the limits allow it. If this returns true, the caller must call
     * {@link #close} later.
     */
    synchronized boolean tryOpen(String ip, ConnectionLimits rules) {
        int fromIp = byIp.getOrDefault(ip, 0);
        if (total >= rules.maxConnections() || fromIp >= rules.maxFor(ip)) {
            return false;
        }
        byIp.put(ip, fromIp + 1);
        total++;
        return true;
    }

    /** Forgets a connection that was counted. */
    synchronized void close(String ip) {
        byIp.computeIfPresent(ip, (key, count) -> count == 1 ? null : count - 1);
        total--;
    }

    /** Counts a connection whose client is not known yet. If this returns true, the caller must call {@link #unreserve} later. */
    synchronized boolean tryReserve(ConnectionLimits rules) {
        if (total >= rules.maxConnections()) {
            return false;
        }
        total++;
        return true;
    }

    synchronized void unreserve() {
        total--;
    }

    /** Returns the number of open connections. */
    public synchronized int total() {
        return total;
    }
}
