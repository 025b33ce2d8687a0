// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import org.apache.kafka.common.protocol.ApiKeys;

/** The metrics of a listener. Event loops call it for each request, so implementations must only count. */
public interface ListenerMetrics {

    /** A connection was accepted. */
    default void connectionOpened() {}

    /** An accepted connection was closed. */
    default void connectionClosed() {}

    /** A connection was refused. */
    default void connectionRefused() {}

    /** A connection was closed because its client broke the protocol or a timeout. */
    default void connectionBroken() {}

    /** A request has been read. */
    default void requestReceived(ApiKeys api, short version, int frameBytes) {}

    /** A response was handed to the socket. {@code frameBytes} is 0 if the request gets no response. */
    default void responseSent(ApiKeys api, int frameBytes, long elapsedNanos) {}

    /** A client was throttled. {@code quota} names the kind of quota, and has few distinct values. */
    default void throttled(String quota, long waitMs) {}

    /** A handler failed instead of returning a response. */
    default void requestFailed(ApiKeys api) {}

    /** This node has begun to relay a connection. */
    default void relayOpened() {}

    /** A relayed connection was closed. */
    default void relayClosed() {}

    /** A connection was closed because its target node could not be reached. */
    default void relayFailed() {}

    /** Bytes were relayed from a client or to it. */
    default void relayed(boolean fromClient, int bytes) {}

    /** Returns metrics that ignore all events. */
    static ListenerMetrics none() {
        return new ListenerMetrics() {};
    }
}
