// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.cluster.memory.MemoryAccount;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Counts open connections: in total, by listener and by address. Thread-safe. */
public final class ConnectionCounts {

    private final Map<String, Integer> byListener = new HashMap<>();
    private final Map<String, Integer> byIp = new HashMap<>();
    private final MemoryAccount memory;
    private final UserConnections users = new UserConnections();
    private int total;

    ConnectionCounts(MemoryAccount memory) {
        this.memory = memory;
    }

    /**
     * Counts a connection from {@code ip}, or returns the limit that forbids it. If it is counted, the caller must call
     * {@link #close} later.
     */
    synchronized Optional<String> open(String listener, String ip, ConnectionLimits rules) {
        Optional<String> refusal = byIp.getOrDefault(ip, 0) >= rules.maxFor(ip)
                ? Optional.of("max.connections.per.ip is " + rules.maxFor(ip) + " for it")
                : reserve(listener, rules);
        if (refusal.isEmpty()) {
            byIp.merge(ip, 1, Integer::sum);
        }
        return refusal;
    }

    /** Forgets a connection that was counted. */
    synchronized void close(String listener, String ip) {
        decrement(byIp, ip);
        unreserve(listener);
    }

    /**
     * Counts a connection whose client is not known yet, or returns the limit that forbids it. If it is counted, the
     * caller must call {@link #unreserve} later.
     */
    synchronized Optional<String> reserve(String listener, ConnectionLimits rules) {
        if (total >= rules.maxConnections()) {
            return Optional.of("max.connections is " + rules.maxConnections());
        }
        // An operator's own limit replaces that of the memory plan.
        if (rules.maxConnections() == Integer.MAX_VALUE && !memory.fits(ConnectionLimits.HEAP_BYTES)) {
            return Optional.of("max.connections is " + total + " with the heap that is free; raise TAILRACE_HEAP");
        }
        if (byListener.getOrDefault(listener, 0) >= rules.maxOfListener(listener)) {
            return Optional.of("listener.name." + listener.toLowerCase(Locale.ROOT) + ".max.connections is "
                    + rules.maxOfListener(listener));
        }
        byListener.merge(listener, 1, Integer::sum);
        total++;
        memory.add(ConnectionLimits.HEAP_BYTES);
        return Optional.empty();
    }

    synchronized void unreserve(String listener) {
        decrement(byListener, listener);
        total--;
        memory.add(-ConnectionLimits.HEAP_BYTES);
    }

    private static void decrement(Map<String, Integer> counts, String key) {
        counts.computeIfPresent(key, (same, count) -> count == 1 ? null : count - 1);
    }

    UserConnections users() {
        return users;
    }

    /** Returns the number of open connections. */
    public synchronized int total() {
        return total;
    }
}
