// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.metrics.ClientMetrics;
import io.vertx.core.spi.metrics.VertxMetrics;
import io.vertx.core.spi.tracing.VertxTracer;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The internals of Vert.x 4.5. The client is compiled against Vert.x 5, so it calls them by reflection. */
final class Vertx4Internals implements VertxInternals {

    private static final String VERTX = "io.vertx.core.impl.VertxInternal";
    private static final String CONTEXT = "io.vertx.core.impl.ContextInternal";
    private static final String SOCKET = "io.vertx.core.net.impl.NetSocketInternal";
    private static final String CLOSEABLE = "io.vertx.core.Closeable";
    private static final String CLOSE_FUTURE = "io.vertx.core.impl.CloseFuture";

    private final Vertx vertx;

    Vertx4Internals(Vertx vertx) {
        this.vertx = vertx;
    }

    static boolean isThere() {
        try {
            type(VERTX);
            return true;
        } catch (ReflectiveOperationException newer) {
            return false;
        }
    }

    private static Class<?> type(String name) throws ReflectiveOperationException {
        return Class.forName(name, false, Vertx.class.getClassLoader());
    }

    private static @Nullable Object call(
            String type, Object on, String method, Class<?>[] takes, @Nullable Object... given) {
        try {
            return type(type).getMethod(method, takes).invoke(on, given);
        } catch (ReflectiveOperationException unknown) {
            throw new IllegalStateException("this client works with Vert.x 4.5 and 5", unknown);
        }
    }

    private @Nullable Object get(String method) {
        return call(VERTX, vertx, method, new Class<?>[0]);
    }

    @Override
    public Context newContext() {
        return (Context) Objects.requireNonNull(get("createEventLoopContext"));
    }

    @Override
    public Context newLastingContext() {
        try {
            Class<?> closeFuture = type(CLOSE_FUTURE);
            Class<?>[] takes = {
                type("io.vertx.core.impl.Deployment"),
                closeFuture,
                type("io.vertx.core.impl.WorkerPool"),
                ClassLoader.class
            };
            Object end = closeFuture.getConstructor().newInstance();
            return (Context) Objects.requireNonNull(call(
                    VERTX,
                    vertx,
                    "createEventLoopContext",
                    takes,
                    null,
                    end,
                    null,
                    Thread.currentThread().getContextClassLoader()));
        } catch (ReflectiveOperationException unknown) {
            throw new IllegalStateException(unknown);
        }
    }

    @Override
    public Context duplicate(Context context) {
        return (Context) Objects.requireNonNull(call(CONTEXT, context, "duplicate", new Class<?>[0]));
    }

    @Override
    public Runnable beforeClose(Consumer<Runnable> hook) {
        try {
            Class<?> closeable = type(CLOSEABLE);
            Object mine = Proxy.newProxyInstance(
                    Vertx.class.getClassLoader(), new Class<?>[] {closeable}, (proxy, method, given) -> {
                        switch (method.getName()) {
                            case "close" -> hook.accept(((Promise<?>) given[0])::complete);
                            case "hashCode" -> {
                                return System.identityHashCode(proxy);
                            }
                            case "equals" -> {
                                return proxy == given[0];
                            }
                            default -> {
                                return "the end of a TailraceClient";
                            }
                        }
                        return null;
                    });
            Class<?>[] takes = {closeable};
            Object here = get("getContext");
            Object end = Objects.requireNonNull(
                    here == null ? get("closeFuture") : call(CONTEXT, here, "closeFuture", new Class<?>[0]));
            call(CLOSE_FUTURE, end, "add", takes, mine);
            return () -> call(CLOSE_FUTURE, end, "remove", takes, mine);
        } catch (ReflectiveOperationException unknown) {
            throw new IllegalStateException(unknown);
        }
    }

    @Override
    public ByteBuf allocate(NetSocket socket, int bytes) {
        return Unpooled.wrappedBuffer(new byte[bytes]).clear();
    }

    @Override
    public void write(NetSocket socket, ByteBuf bytes) {
        socket.write(Buffer.buffer(bytes.array()));
    }

    @Override
    public void read(NetSocket socket, Consumer<ByteBuf> handler) {
        socket.handler(bytes -> handler.accept(Unpooled.wrappedBuffer(bytes.getBytes())));
    }

    @Override
    public void abort(NetSocket socket) {
        VertxInternals.abort((ChannelHandlerContext)
                Objects.requireNonNull(call(SOCKET, socket, "channelHandlerContext", new Class<?>[0])));
    }

    @Override
    public HttpClient newHttpClient(HttpClientOptions options) {
        try {
            return (HttpClient) Vertx.class
                    .getMethod("createHttpClient", HttpClientOptions.class)
                    .invoke(vertx, options);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot create an HTTP client", e);
        }
    }

    @Override
    public @Nullable Requests requestsTo(SocketAddress broker, String namespace) {
        VertxMetrics all = (VertxMetrics) get("metricsSPI");
        ClientMetrics<?, ?, ?> metrics = all == null ? null : all.createClientMetrics(broker, "kafka", namespace);
        return metrics == null ? null : new Measured(metrics);
    }

    @Override
    public @Nullable VertxTracer<?, ?> tracer() {
        return (VertxTracer<?, ?>) get("tracer");
    }

    private record Measured(ClientMetrics<?, ?, ?> metrics) implements Requests {

        private static final String TYPE = "io.vertx.core.spi.metrics.ClientMetrics";

        @Override
        public @Nullable Object sent(String api, int bytes) {
            Object request =
                    call(TYPE, metrics, "requestBegin", new Class<?>[] {String.class, Object.class}, api, null);
            on("requestEnd", request, bytes);
            return request;
        }

        @Override
        public void responded(@Nullable Object request, int bytes) {
            call(TYPE, metrics, "responseBegin", new Class<?>[] {Object.class, Object.class}, request, null);
            on("responseEnd", request, bytes);
        }

        private void on(String event, @Nullable Object request, long bytes) {
            // Call the overloads without and with the size, because each metrics library implements only one.
            call(TYPE, metrics, event, new Class<?>[] {Object.class}, request);
            call(TYPE, metrics, event, new Class<?>[] {Object.class, long.class}, request, bytes);
        }

        @Override
        public void lost(@Nullable Object request) {
            call(TYPE, metrics, "requestReset", new Class<?>[] {Object.class}, request);
        }

        @Override
        public void close() {
            metrics.close();
        }
    }
}
