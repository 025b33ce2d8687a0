// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import java.io.IOException;
import java.util.List;

/** A running server that pushes messages to WebSockets. */
interface PushServer {

    /** How a workload uses a server, which is set up for that use alone. */
    enum Use {
        /** All clients read key 0. */
        BROADCAST,
        /** Each client reads its own key, and its token opens no other. */
        KEYED,
        /** Like {@link #KEYED}, and clients must get the messages that they missed while they were away. */
        RESUMING
    }

    /** The server's protocol, as one client speaks it. It keeps the client's token and position between connections. */
    interface Protocol {

        /** Logs in on a new connection and subscribes, from the position if there is one. */
        void onOpen();

        /** Handles a WebSocket message, which has one character for each byte. */
        void onMessage(String message);

        /** Requests the current position, if the server otherwise sends it only from time to time. */
        default void refreshPosition() {}
    }

    ClientSocket.Endpoint endpoint();

    /** Signs a token for the subscriber, and returns its protocol. */
    Protocol protocol(Subscriber subscriber);

    /** Publishes as an application's backend does, and blocks until the server has acknowledged all messages. */
    void publish(List<Message> batch) throws IOException;

    /** Closes the backend's connection. */
    default void close() throws IOException {}
}
