// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.ChannelHandlerContext;
import io.tailrace.broker.relay.Routing;
import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.cluster.metadata.SharedAddress;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The part of a {@link KafkaListener} that lives on one event loop. */
final class ListenerVerticle extends VerticleBase {

    private final ListenerConfig config;
    private final int port;
    private final ConnectionServices services;
    private final IntConsumer bound;
    private final RoutingLoop.@Nullable Listener routed;
    private @Nullable LoopConnections connections;
    private volatile @Nullable RoutingLoop routing;

    /** @param routed null for a listener without {@link Routing} */
    ListenerVerticle(
            ListenerConfig config,
            int port,
            ApiRegistry apis,
            ListenerDependencies deps,
            RoutingLoop.@Nullable Listener routed,
            IntConsumer bound) {
        this.routed = routed;
        this.config = config;
        this.port = port;
        this.services = new ConnectionServices(config, apis, deps);
        this.bound = bound;
    }

    @Override
    public Future<?> start() {
        LoopConnections mine = new LoopConnections(vertx, context, services);
        connections = mine;
        if (routed != null) {
            return listen(new RoutingLoop((ContextInternal) context, routed, services, mine));
        }
        return vertx.createNetServer(config.toNetServerOptions())
                .connectHandler(socket -> accept(mine, socket))
                .listen(port, config.host())
                .onSuccess(open -> bound.accept(open.actualPort()));
    }

    /** Binds without Vert.x's TLS, because an {@link UnroutedConnection} decides where TLS ends. */
    private Future<?> listen(RoutingLoop loop) {
        routing = loop;
        IntStream nodePorts =
                loop.routing().shared().map(SharedAddress::nodePorts).orElseGet(IntStream::empty);
        List<Future<NetServer>> servers = IntStream.concat(IntStream.of(port), nodePorts)
                .mapToObj(it -> vertx.createNetServer(
                                config.with(Optional.empty()).toNetServerOptions())
                        .connectHandler(socket -> accept(loop, socket))
                        .listen(it, config.host())
                        .recover(failure -> Future.failedFuture(
                                it == port
                                        ? failure
                                        : new IOException(
                                                "port " + it + " of shared.listeners: " + failure.getMessage(),
                                                failure))))
                .toList();
        return Future.join(servers)
                .onSuccess(all -> bound.accept(servers.getFirst().result().actualPort()));
    }

    private static void accept(RoutingLoop loop, NetSocket socket) {
        ChannelHandlerContext vertxHandler = ((NetSocketInternal) socket).channelHandlerContext();
        AcceptGate.handled(vertxHandler.channel());
        vertxHandler.pipeline().remove(vertxHandler.name());
        loop.accept(vertxHandler.channel());
    }

    @Override
    public Future<?> stop() {
        routing().ifPresent(RoutingLoop::close);
        return Future.succeededFuture();
    }

    /** Returns this loop's routing once it has started. Thread-safe. */
    Optional<RoutingLoop> routing() {
        return Optional.ofNullable(routing);
    }

    private static void accept(LoopConnections connections, NetSocket socket) {
        ChannelHandlerContext vertxHandler = ((NetSocketInternal) socket).channelHandlerContext();
        AcceptGate.handled(vertxHandler.channel());
        connections.take(vertxHandler);
        // The queues of Vert.x's handler are more than half of an idle connection's memory. Vert.x still tracks the
        // channel, and closes it when the listener is undeployed.
        vertxHandler.pipeline().remove(vertxHandler.name());
    }

    /** Completes when all connections are closed or the drain timeout has expired. Thread-safe. */
    Future<Void> drain() {
        return connections == null ? Future.succeededFuture() : connections.drain();
    }
}
