// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.kafka;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.ServerWebSocket;

/** Serves Kafka's protocol over WebSockets. The broker implements it with the rules of its listeners. */
@FunctionalInterface
public interface KafkaSockets {

    /** Creates the object that serves the Kafka connections of one event loop. Call it on that event loop. */
    Loop open(Vertx vertx, Context context);

    /** The Kafka connections of one event loop. All methods except {@link #drain} run on that event loop. */
    interface Loop {

        /** Takes over a newly opened WebSocket, or closes it if a connection limit is reached. */
        void take(ServerWebSocket socket);

        /**
         * Finishes running requests and accepts no new ones. Completes when all connections are closed, or after a timeout. Any thread may
         * call it.
         */
        Future<Void> drain();
    }
}
