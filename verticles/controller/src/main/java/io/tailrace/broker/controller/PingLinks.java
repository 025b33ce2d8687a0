// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.cluster.liveness.Ping;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.function.Consumer;
import java.util.function.Function;

/** The thread and the connections that only pings use, so that no other work delays them. Use it only on its context. */
public interface PingLinks {

    /** Returns the context of the pings. Thread-safe. */
    Context context();

    /** Begins to answer the pings of other nodes. */
    default void serve(Function<Ping, Ping.Reply> handler) {}

    /** Opens a connection in the background, unless there is one. */
    default void connect(int nodeId) {}

    /** Sends a ping, or returns false if there is no connection. If the connection breaks, there is no callback. */
    default boolean send(int nodeId, Ping ping, Consumer<Ping.Reply> onReply) {
        return false;
    }

    /** Closes all connections. */
    default void close() {}

    /** Returns links without a thread or connections, for a node without a cluster port. */
    static PingLinks none(Vertx vertx) {
        Context context = vertx.getOrCreateContext();
        return () -> context;
    }
}
