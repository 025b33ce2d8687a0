// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.Channel;
import io.tailrace.broker.relay.RelayHeader;
import io.tailrace.broker.relay.Routing;
import io.tailrace.broker.request.ApiRegistry;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One entry of {@code listeners}: accepts Kafka connections and passes their requests to the registered APIs.
 *
 * <p>It runs one {@link ListenerVerticle} for each event loop, and assigns connections to them in turn. A connection stays on its
 * loop. Continue reading at {@link ClientConnection}.
 *
 * <p>Any thread.
 */
public final class KafkaListener {

    /** Vert.x binds instances with the same negative port to one free port; each listener needs a number of its own for that. */
    private static final AtomicInteger FREE_PORT = new AtomicInteger();

    private final Vertx vertx;
    private final ListenerConfig config;
    private final ApiRegistry apis;
    private final ListenerDependencies deps;
    private final List<ListenerVerticle> loops = new CopyOnWriteArrayList<>();
    private final @Nullable Routed routed;
    private volatile @Nullable String deploymentId;

    /** Creates the listener without binding its port. */
    public KafkaListener(Vertx vertx, ListenerConfig config, ApiRegistry apis, ListenerDependencies deps) {
        this(vertx, config, apis, deps, Optional.empty());
    }

    /** Creates a listener that may stand behind a load balancer. */
    public KafkaListener(
            Vertx vertx,
            ListenerConfig config,
            ApiRegistry apis,
            ListenerDependencies deps,
            Optional<Routing> routing) {
        this.routed = routing.map(Routed::new).orElse(null);
        this.vertx = vertx;
        this.config = config;
        this.apis = apis;
        this.deps = deps;
    }

    /**
     * Binds the port and accepts connections. The future completes with the port, or fails if the address cannot be
     * bound.
     */
    public Future<Integer> listen() {
        int port = config.port() == 0 ? FREE_PORT.decrementAndGet() : config.port();
        AtomicInteger bound = new AtomicInteger();
        Future<?> keys = config.tls()
                .map(tls -> vertx.executeBlocking(() -> tls.load().logEngine()))
                .orElseGet(Future::succeededFuture);
        return keys.compose(loaded -> vertx.deployVerticle(
                        () -> {
                            ListenerVerticle loop = new ListenerVerticle(config, port, apis, deps, routed, bound::set);
                            loops.add(loop);
                            return loop;
                        },
                        new DeploymentOptions().setInstances(config.loops())))
                .map(id -> {
                    deploymentId = id;
                    return bound.get();
                });
    }

    /**
     * Serves a client that another node relays. Call this on the stream's event loop, before it reads again.
     *
     * @throws IllegalArgumentException if the two nodes disagree about the listener
     */
    public void adopt(Channel stream, RelayHeader header) {
        if (routed == null
                || routed.routing.shared().isEmpty()
                || header.nodeId() != routed.routing.network().nodeId()
                || header.encrypted() != config.tls().isPresent()) {
            throw new IllegalArgumentException("this node has no shared listener that fits " + header);
        }
        if (deploymentId == null) {
            Channels.close(stream);
        } else {
            routed.nextRelayLoop().adopt(stream, header);
        }
    }

    /**
     * Stops accepting connections, and closes each open one as soon as it is idle. Busy ones are closed after
     * {@link ListenerConfig#drainMs}.
     */
    public Future<Void> close() {
        String id = deploymentId;
        deploymentId = null;
        return id == null
                ? Future.succeededFuture()
                : Future.join(loops.stream().map(ListenerVerticle::drain).toList())
                        .transform(drained -> vertx.undeploy(id));
    }

    private final class Routed implements RoutingLoop.Listener {

        private final Routing routing;
        private final AtomicInteger turn = new AtomicInteger();
        private final WrongNodeWatch.Refreshes refreshes = new WrongNodeWatch.Refreshes();

        Routed(Routing routing) {
            this.routing = routing;
        }

        @Override
        public WrongNodeWatch.Refreshes refreshes() {
            return refreshes;
        }

        @Override
        public Routing routing() {
            return routing;
        }

        /** Avoids the cluster port's event loop, unless the listener has no other. */
        @Override
        public RoutingLoop nextRelayLoop() {
            List<RoutingLoop> all =
                    loops.stream().flatMap(loop -> loop.routing().stream()).toList();
            List<RoutingLoop> others =
                    all.stream().filter(loop -> !loop.isClusterLoop()).toList();
            List<RoutingLoop> choice = others.isEmpty() ? all : others;
            return choice.get(Math.floorMod(turn.getAndIncrement(), choice.size()));
        }
    }
}
