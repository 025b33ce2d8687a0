// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.metrics.ClientMetrics;
import io.vertx.core.spi.metrics.VertxMetrics;
import io.vertx.core.spi.tracing.VertxTracer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The internals of Vert.x 5. */
final class Vertx5Internals implements VertxInternals {

    /** The client type in the names of Vert.x metrics. */
    private static final String TYPE = "kafka";

    private final VertxInternal vertx;

    Vertx5Internals(Vertx vertx) {
        this.vertx = (VertxInternal) vertx;
    }

    @Override
    public Context newContext() {
        return vertx.createEventLoopContext();
    }

    @Override
    public Context newLastingContext() {
        return vertx.contextBuilder().withCloseFuture(new CloseFuture()).build();
    }

    @Override
    public Context duplicate(Context context) {
        return ((ContextInternal) context).duplicate();
    }

    @Override
    public Runnable beforeClose(Consumer<Runnable> hook) {
        Closeable closeable = completion -> hook.accept(completion::succeed);
        ContextInternal here = vertx.getContext();
        CloseFuture end = here == null ? vertx.closeFuture() : here.closeFuture();
        end.add(closeable);
        return () -> end.remove(closeable);
    }

    @Override
    public ByteBuf allocate(NetSocket socket, int bytes) {
        return ((NetSocketInternal) socket).channelHandlerContext().alloc().ioBuffer(bytes, bytes);
    }

    @Override
    public void write(NetSocket socket, ByteBuf bytes) {
        // The release is not left to Netty, because a write that Vert.x has queued may never reach it.
        ((NetSocketInternal) socket)
                .writeMessage(Unpooled.unreleasableBuffer(bytes))
                .onComplete(done -> bytes.release());
    }

    @Override
    public void read(NetSocket socket, Consumer<ByteBuf> handler) {
        ((NetSocketInternal) socket).messageHandler(message -> {
            try {
                if (message instanceof ByteBuf bytes) {
                    handler.accept(bytes);
                }
            } finally {
                ReferenceCountUtil.release(message);
            }
        });
    }

    @Override
    public void abort(NetSocket socket) {
        VertxInternals.abort(((NetSocketInternal) socket).channelHandlerContext());
    }

    @Override
    public HttpClient newHttpClient(HttpClientOptions options) {
        return vertx.createHttpClient(options);
    }

    @Override
    public @Nullable Requests requestsTo(SocketAddress broker, String namespace) {
        VertxMetrics all = vertx.metrics();
        ClientMetrics<?, ?, ?> metrics = all == null ? null : all.createClientMetrics(broker, TYPE, namespace);
        return metrics == null ? null : new Measured<>(metrics);
    }

    @Override
    public @Nullable VertxTracer<?, ?> tracer() {
        return vertx.tracer();
    }

    @SuppressWarnings("unchecked") // callers pass back the request object that sent() has returned
    private record Measured<M>(ClientMetrics<M, ?, ?> metrics) implements Requests {

        private Measured {
            metrics.connected();
        }

        @Override
        public @Nullable Object sent(String api, int bytes) {
            M request = metrics.init();
            metrics.requestBegin(request, api, null);
            // Call requestEnd without and with the size, because each metrics library implements only one.
            metrics.requestEnd(request);
            metrics.requestEnd(request, bytes);
            return request;
        }

        @Override
        public void responded(@Nullable Object request, int bytes) {
            metrics.responseBegin((M) request, null);
            metrics.responseEnd((M) request);
            metrics.responseEnd((M) request, bytes);
        }

        @Override
        public void lost(@Nullable Object request) {
            metrics.requestReset((M) request);
        }

        @Override
        public void close() {
            metrics.disconnected();
            metrics.close();
        }
    }
}
