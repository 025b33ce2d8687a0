// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.util.concurrent.EventExecutor;
import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.request.BrokerFeatures;
import io.tailrace.broker.request.KafkaApi;
import io.tailrace.broker.request.NodeIdentity;
import io.tailrace.broker.request.NodeState;
import io.tailrace.broker.request.RequestContext;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** A listener on a free port of loopback with handlers of the test's choice, and raw clients of it. */
final class ListenerFixture implements AutoCloseable {

    static final BrokerFeatures FEATURES = new BrokerFeatures(
            new TreeMap<>(java.util.Map.of(
                    "group.version", new BrokerFeatures.Range((short) 0, (short) 1),
                    "metadata.version", new BrokerFeatures.Range((short) 7, (short) 30))),
            new TreeMap<>(java.util.Map.of("group.version", (short) 1)),
            17);

    final RequestBudget budget;
    final ConnectionCounts counts;
    private final Vertx vertx = Vertx.vertx(new VertxOptions().setPreferNativeTransport(true));
    private final KafkaListener listener;
    private final int port;
    private final List<RawClient> clients = new ArrayList<>();

    volatile NodeState nodeState = NodeState.SERVING;

    private ListenerFixture(ListenerConfig config, ListenerDependencies deps, List<KafkaApi<?>> apis) {
        budget = deps.memory().frames();
        counts = deps.counts();
        ApiRegistry registry = ApiRegistry.of(
                apis, () -> FEATURES, () -> new NodeIdentity("this-cluster", 7), closed -> {}, () -> nodeState);
        listener = new KafkaListener(vertx, config, registry, deps);
        port = await(listener.listen());
    }

    static ListenerFixture start(KafkaApi<?>... apis) {
        return start(config(), ListenerDependencies.plain(budget()), apis);
    }

    static ListenerFixture start(ListenerConfig config, ListenerDependencies deps, KafkaApi<?>... apis) {
        return new ListenerFixture(config, deps, List.of(apis));
    }

    static ListenerConfig config() {
        ListenerConfig plain = ListenerConfig.plaintext("127.0.0.1", 0);
        return new ListenerConfig(
                plain.name(),
                plain.host(),
                plain.port(),
                2,
                plain.backlog(),
                plain.drainMs(),
                plain.connections(),
                plain.requests(),
                plain.tls());
    }

    int port() {
        return port;
    }

    Vertx vertx() {
        return vertx;
    }

    RawClient connect() throws IOException {
        RawClient client = new RawClient(port);
        clients.add(client);
        return client;
    }

    /** Returns once every event loop has polled its sockets, and so has handled all that arrived before this call. */
    void awaitPoll() throws Exception {
        for (EventExecutor loop : ((VertxInternal) vertx).nettyEventLoopGroup()) {
            // A loop polls between two timers if the second is set after the first has run.
            for (int i = 0; i < 2; i++) {
                loop.schedule(() -> {}, 1, TimeUnit.MILLISECONDS).get(60, TimeUnit.SECONDS);
            }
        }
    }

    /** A handler out of a function. */
    static <Q extends ApiMessage> KafkaApi<Q> api(
            ApiKeys key, BiFunction<RequestContext, Q, Future<? extends ApiMessage>> function) {
        return new KafkaApi<>() {
            @Override
            public ApiKeys key() {
                return key;
            }

            @Override
            public Future<? extends ApiMessage> handle(RequestContext context, Q request) {
                return function.apply(context, request);
            }
        };
    }

    static <T> T await(Future<T> future) {
        try {
            return future.toCompletionStage().toCompletableFuture().get(20, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError("future did not succeed", e);
        }
    }

    @Override
    public void close() {
        clients.forEach(RawClient::close);
        await(listener.close());
        await(vertx.close());
    }

    /** Returns a budget of a quarter of the maximum heap size, which is also the JVM's default limit for direct buffers. */
    public static RequestBudget budget() {
        return new RequestBudget(Math.max(16L << 20, Runtime.getRuntime().maxMemory() / 4));
    }
}
