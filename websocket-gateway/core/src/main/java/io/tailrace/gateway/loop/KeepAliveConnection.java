// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.loop;

import io.tailrace.gateway.session.MoveRequest;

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

    /** Like {@link #drain}, but lets a message end that has begun. */
    default void dismiss(long afterMs) {
        drain(afterMs);
    }

    /** Returns true if the client follows a request with this reason. */
    default boolean canMove(MoveRequest.Reason reason) {
        return false;
    }

    /** Asks the client to continue at another node. It is served until it closes this connection. */
    default void move(MoveRequest request) {}

    /** Closes the connection if its login has ended, and ends what the ACLs no longer allow. */
    default void recheck() {}
}
