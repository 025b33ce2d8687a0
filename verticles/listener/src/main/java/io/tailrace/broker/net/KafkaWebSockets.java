// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.tailrace.broker.request.ApiRegistry;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.core.internal.http.WebSocketInternal;

/**
 * Kafka's protocol on the gateway's port, as a byte stream in binary WebSocket messages. These connections use the same
 * {@link ClientConnection} and the same rules as those of a {@link KafkaListener}.
 */
public final class KafkaWebSockets {

    private final ListenerConfig config;
    private final ApiRegistry apis;
    private final ListenerDependencies deps;

    /** Uses only the name and the limits of {@code config}. It binds no port. */
    public KafkaWebSockets(ListenerConfig config, ApiRegistry apis, ListenerDependencies deps) {
        this.config = config;
        this.apis = apis;
        this.deps = deps;
    }

    /** Returns the connections of the whole node. */
    public UserConnections users() {
        return deps.counts().users();
    }

    /** Creates the state for one event loop. Call this on that loop. */
    public Loop open(Vertx vertx, Context context) {
        return new Loop(new LoopConnections(vertx, context, new ConnectionServices(config, apis, deps)));
    }

    /** The WebSocket connections of one event loop. */
    public static final class Loop {

        private final LoopConnections connections;

        private Loop(LoopConnections connections) {
            this.connections = connections;
        }

        /** Takes over a WebSocket from Vert.x. Call this before any of its messages is read. */
        public void take(ServerWebSocket socket) {
            ChannelHandlerContext vertxHandler = ((WebSocketInternal) socket).channelHandlerContext();
            ChannelPipeline pipeline = vertxHandler.pipeline();
            // The order matters: a decoder passes on its unparsed bytes when it is removed.
            pipeline.addBefore(vertxHandler.name(), "websocket-bytes", new WebSocketBytes());
            connections.take(vertxHandler);
            for (String codec : new String[] {"wsdecoder", "wsencoder"}) {
                if (pipeline.get(codec) != null) {
                    pipeline.remove(codec);
                }
            }
        }

        /** Completes when all connections are closed or the drain timeout has expired. Thread-safe. */
        public Future<Void> drain() {
            return connections.drain();
        }
    }
}
