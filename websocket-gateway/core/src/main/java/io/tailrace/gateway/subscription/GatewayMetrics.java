// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.subscription;

/**
 * The gateway's metrics. Event loops call these methods, up to once per delivered chunk of records, so implementations
 * must do no more than update counters.
 */
public interface GatewayMetrics {

    /** Adjusts the number of open WebSockets; {@code change} is negative when sockets have closed. */
    default void sockets(int change) {}

    /** Counts a WebSocket handshake that was admitted, delayed or rejected. */
    default void handshake(Handshake outcome) {}

    /** What happened to a WebSocket handshake: it was admitted at once, delayed by the rate limit, or rejected. */
    enum Handshake {
        ADMITTED,
        HELD,
        REFUSED
    }

    /** Adjusts the number of open server-sent event streams; {@code change} is negative when streams have closed. */
    default void streams(int change) {}

    /** Adjusts the number of open subscriptions; {@code change} is negative when subscriptions have closed. */
    default void subscriptions(int change) {}

    /**
     * Counts a chunk of records that was handed to a client's socket, and whether the client has flow-control credit
     * left.
     */
    default void delivered(int recordCount, long recordBytes, boolean creditLeft) {}

    /** Counts published records that were written, and those that failed. */
    default void published(int written, int notWritten) {}

    /** Returns an implementation that counts nothing. */
    static GatewayMetrics none() {
        return new GatewayMetrics() {};
    }
}
