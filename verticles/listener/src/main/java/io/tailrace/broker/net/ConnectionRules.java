// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import java.util.Map;

/**
 * Limits on the number of connections and on their timeouts.
 *
 * @param maxConnections of the node, over all listeners that share one {@link ConnectionCounts} ({@code max.connections})
 * @param maxPerIp from one address ({@code max.connections.per.ip})
 * @param maxPerIpOverrides by literal address ({@code max.connections.per.ip.overrides})
 * @param idleMs a connection without traffic and without work in hand is closed after this long ({@code connections.max.idle.ms})
 * @param partialFrameMs a frame of which nothing more comes for so long ends its connection; see {@link #partialFrameMs(int)} too
 * @param authenticationMs a connection that has not authenticated after this long is closed
 */
public record ConnectionRules(
        int maxConnections,
        int maxPerIp,
        Map<String, Integer> maxPerIpOverrides,
        long idleMs,
        long partialFrameMs,
        long authenticationMs) {

    /** What an idle connection takes of the heap at the most; measured at 2.4 KB with 10,000 of them. */
    static final long HEAP_BYTES = 3 * 1024;

    /** Idle connections may take one part in so many of the heap. */
    private static final int HEAP_SHARE = 4;

    /** The slowest sender that others wait for when memory is short. */
    private static final long BYTES_PER_SECOND = 16 * 1024;

    public ConnectionRules {
        maxPerIpOverrides = Map.copyOf(maxPerIpOverrides);
    }

    /** Kafka's idle time; 10,000 connections for a node, no bound for a single address; 30 s for a frame, 10 s to authenticate. */
    public static ConnectionRules defaults() {
        return new ConnectionRules(10_000, Integer.MAX_VALUE, Map.of(), 600_000, 30_000, 10_000);
    }

    /** The default limit of connections for a node with this much heap. */
    public static int mostFor(long heapBytes) {
        return (int) Math.min(Integer.MAX_VALUE, heapBytes / HEAP_SHARE / HEAP_BYTES);
    }

    /** What one address may have. */
    int maxFor(String ip) {
        return maxPerIpOverrides.getOrDefault(ip, maxPerIp);
    }

    /** How old a frame of which {@code receivedBytes} have arrived may be while others wait for its memory: the grace, and time for each byte that did come. */
    long partialFrameMs(int receivedBytes) {
        return partialFrameMs + receivedBytes * 1000L / BYTES_PER_SECOND;
    }
}
