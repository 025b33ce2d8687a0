// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway;

/** The gateway's metrics. Event loops call it, at most once per chunk of records, so implementations must only count. */
public interface GatewayMetrics {

    /** WebSockets were opened, or closed if the number is negative. */
    default void sockets(int change) {}

    /** Counts a WebSocket handshake that was admitted, delayed or rejected. */
    default void handshake(Handshake outcome) {}

    /** The outcome of a handshake. */
    enum Handshake {
        ADMITTED,
        HELD,
        REFUSED
    }

    /** Event streams were opened, or closed if the number is negative. */
    default void streams(int change) {}

    /** Subscriptions were opened, or closed if the number is negative. */
    default void subscriptions(int change) {}

    /** A chunk was handed to a socket. */
    default void delivered(int recordCount, long recordBytes, boolean creditLeft) {}

    /** Counts published records that were written, and those that failed. */
    default void published(int written, int notWritten) {}

    /** Counts nothing. */
    static GatewayMetrics none() {
        return new GatewayMetrics() {};
    }
}
