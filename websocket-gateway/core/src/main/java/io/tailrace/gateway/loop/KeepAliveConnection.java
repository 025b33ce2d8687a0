// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

/** A connection that {@link PingTimer} checks periodically and notifies when the server stops. */
public interface KeepAliveConnection {

    /** Sends a keep-alive, or closes a dead connection. */
    void pingTimer(long nowMs);

    /**
     * Asks the client to reconnect, and closes the connection.
     *
     * @param afterMs the client's delay, which spreads the reconnects
     */
    void drain(long afterMs);

    /** Closes the connection if its token has expired or was revoked. */
    default void recheck() {}
}
