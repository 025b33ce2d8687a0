// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.broker.request.ApiRegistry;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One entry of {@code listeners}: accepts Kafka connections and passes their requests to the registered APIs.
 *
 * <p>It runs one {@link ListenerVerticle} for each event loop, and assigns connections to them in turn. A connection stays on its
 * loop. Continue reading at {@link ClientConnection}.
 *
 * <p>Any thread.
 */
public final class KafkaListener {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaListener.class);

    /** Vert.x binds instances with the same negative port to one free port; each listener needs a number of its own for that. */
    private static final AtomicInteger FREE_PORT = new AtomicInteger();

    private final Vertx vertx;
    private final ListenerConfig config;
    private final ApiRegistry apis;
    private final ListenerDependencies deps;
    private final List<ListenerVerticle> loops = new CopyOnWriteArrayList<>();
    private @Nullable String deploymentId;

    /** Creates the listener without binding its port. */
    public KafkaListener(Vertx vertx, ListenerConfig config, ApiRegistry apis, ListenerDependencies deps) {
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
        return vertx.deployVerticle(
                        () -> {
                            ListenerVerticle loop = new ListenerVerticle(config, port, apis, deps, bound::set);
                            loops.add(loop);
                            return loop;
                        },
                        new DeploymentOptions().setInstances(config.loops()))
                .map(id -> {
                    deploymentId = id;
                    return bound.get();
                });
    }

    /**
     * Applies new TLS settings to future connections. All loops share one server socket, so updating one loop is
     * enough.
     */
    public void renew(ServerTls tls) {
        loops.stream().findFirst().ifPresent(loop -> loop.renew(tls)
                .onFailure(failure -> LOG.error("listener={} keeps its current certificates", config.name(), failure)));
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
}
