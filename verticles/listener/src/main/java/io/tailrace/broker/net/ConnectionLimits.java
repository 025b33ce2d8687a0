// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import java.util.Map;

/**
 * Limits on the number of connections and on their timeouts.
 *
 * @param maxConnections of the node, over all listeners that share one {@link ConnectionCounts}
 *     ({@code max.connections}); the largest integer leaves the limit to the memory plan
 * @param maxOfListeners by listener name ({@code listener.name.NAME.max.connections})
 * @param maxPerIp from one address ({@code max.connections.per.ip})
 * @param maxPerIpOverrides by literal address ({@code max.connections.per.ip.overrides})
 * @param idleMs a connection without traffic and without requests in flight is closed after this long
 *     ({@code connections.max.idle.ms})
 * @param partialFrameMs a connection is closed if a partial frame makes no progress for this long; see
 *     {@link #partialFrameMs(int)} too
 * @param authenticationMs a connection that has not authenticated after this long is closed
 */
public record ConnectionLimits(
        int maxConnections,
        Map<String, Integer> maxOfListeners,
        int maxPerIp,
        Map<String, Integer> maxPerIpOverrides,
        long idleMs,
        long partialFrameMs,
        long authenticationMs) {

    /** An upper bound of the heap that an idle connection uses. With 10,000 connections, each took 2.4 KB. */
    static final long HEAP_BYTES = 3 * 1024;

    /** The minimum rate at which a frame must arrive while others wait for memory. */
    private static final long BYTES_PER_SECOND = 16 * 1024;

    public ConnectionLimits {
        maxOfListeners = Map.copyOf(maxOfListeners);
        maxPerIpOverrides = Map.copyOf(maxPerIpOverrides);
    }

    /** Creates limits without any for individual listeners. */
    public ConnectionLimits(
            int maxConnections,
            int maxPerIp,
            Map<String, Integer> maxPerIpOverrides,
            long idleMs,
            long partialFrameMs,
            long authenticationMs) {
        this(maxConnections, Map.of(), maxPerIp, maxPerIpOverrides, idleMs, partialFrameMs, authenticationMs);
    }

    /**
     * Returns Kafka's idle timeout, 10,000 connections with no limit for one address, 30 s for a frame and 10 s to
     * authenticate.
     */
    public static ConnectionLimits defaults() {
        return new ConnectionLimits(10_000, Integer.MAX_VALUE, Map.of(), 600_000, 30_000, 10_000);
    }

    /** Returns the connection limit of one listener. */
    int maxOfListener(String name) {
        return maxOfListeners.getOrDefault(name, Integer.MAX_VALUE);
    }

    /** Returns the connection limit of one address. */
    int maxFor(String ip) {
        return maxPerIpOverrides.getOrDefault(ip, maxPerIp);
    }

    /**
     * Returns the maximum age of a partial frame while others wait for its memory: the base timeout plus time for each
     * received byte.
     */
    long partialFrameMs(int receivedBytes) {
        return partialFrameMs + receivedBytes * 1000L / BYTES_PER_SECOND;
    }
}
