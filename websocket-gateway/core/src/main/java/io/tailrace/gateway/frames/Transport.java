// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.frames;

import java.util.function.BooleanSupplier;

/** The connection that carries a client's frames: a WebSocket, or long polling. Belongs to one event loop. */
public interface Transport {
    /** Returns the name in the list of connections. */
    String name();

    /** Returns the connection's only writer; see {@link SocketWriter} for the parameters. */
    FrameWriter writer(SocketFlusher flusher, boolean binary, Runnable onDrained, BooleanSupplier mayWrite);

    void listen(FrameSocket.Listener receiver);

    /** Counts the connection towards an end user's share of the memory. Returns false if that share has no room. */
    boolean tryAssign(String user);

    /** Charges the heap of the client's login, in place of that of its previous login. */
    void chargeLogin(int bytes);

    /** Stops reading frames until {@link #resume}. */
    void pause();

    void resume();

    boolean isClosed();

    /** Closes the connection with a WebSocket's status code, after the frames that were sent. */
    void close(int status, String reason);
}
