// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.ChannelHandlerContext;
import io.tailrace.broker.request.ApiRegistry;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** The part of a {@link KafkaListener} that lives on one event loop. */
final class ListenerVerticle extends VerticleBase {

    private final ListenerConfig config;
    private final int port;
    private final ConnectionServices services;
    private final IntConsumer bound;
    private @Nullable LoopConnections connections;
    private volatile @Nullable NetServer server;

    ListenerVerticle(ListenerConfig config, int port, ApiRegistry apis, ListenerDependencies deps, IntConsumer bound) {
        this.config = config;
        this.port = port;
        this.services = new ConnectionServices(config, apis, deps);
        this.bound = bound;
    }

    @Override
    public Future<?> start() {
        LoopConnections mine = new LoopConnections(vertx, context, services);
        connections = mine;
        NetServer opening =
                vertx.createNetServer(config.toNetServerOptions()).connectHandler(socket -> accept(mine, socket));
        server = opening;
        return opening.listen(port, config.host()).onSuccess(open -> bound.accept(open.actualPort()));
    }

    private static void accept(LoopConnections connections, NetSocket socket) {
        ChannelHandlerContext vertxHandler = ((NetSocketInternal) socket).channelHandlerContext();
        AcceptGate.handled(vertxHandler.channel());
        connections.take(vertxHandler);
        // The queues of Vert.x's handler are more than half of an idle connection's memory. Vert.x still tracks the
        // channel, and closes it when the listener is undeployed.
        vertxHandler.pipeline().remove(vertxHandler.name());
    }

    /** Applies new TLS settings to future connections. Thread-safe. */
    Future<Boolean> renew(ServerTls tls) {
        NetServer open = server;
        return open == null ? Future.succeededFuture(false) : open.updateSSLOptions(tls.toOptions(), true);
    }

    /** Completes when all connections are closed or the drain timeout has expired. Thread-safe. */
    Future<Void> drain() {
        return connections == null ? Future.succeededFuture() : connections.drain();
    }
}
