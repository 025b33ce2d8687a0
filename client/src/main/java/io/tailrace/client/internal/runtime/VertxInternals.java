// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.tracing.VertxTracer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The operations that the public API of Vert.x lacks. Vert.x 4 and 5 have them in different internal classes, and the
 * client supports both.
 */
public interface VertxInternals {

    /** Reports the requests to one broker to the Vert.x metrics. */
    interface Requests {

        /** Reports a request, and returns the handle to pass to {@link #responded} or {@link #lost}. */
        @Nullable
        Object sent(String api, int bytes);

        void responded(@Nullable Object request, int bytes);

        void lost(@Nullable Object request);

        void close();
    }

    /** Creates an event-loop context. */
    Context newContext();

    /** Like {@link #newContext}, but Vert.x does not close the context's resources when it closes. */
    Context newLastingContext();

    /** Returns a context on the same event loop, with its own local data. */
    Context duplicate(Context context);

    /**
     * Adds a hook that runs when the calling verticle is undeployed, or outside a verticle when Vert.x closes. Vert.x
     * waits until the hook calls back.
     *
     * @return a task that removes the hook
     */
    Runnable beforeClose(Consumer<Runnable> hook);

    /** Returns an empty buffer for {@link #write}. It may be pooled, so write or release it. */
    ByteBuf allocate(NetSocket socket, int bytes);

    /** Writes a full buffer from {@link #allocate}, and then releases it. With Vert.x 5 it does not copy the bytes. */
    void write(NetSocket socket, ByteBuf bytes);

    /** Passes the socket's input to the handler. Each buffer is valid only until the handler returns. */
    void read(NetSocket socket, Consumer<ByteBuf> handler);

    /** Closes the socket at once. {@link NetSocket#close} first writes what is queued, which a silent peer never takes. */
    void abort(NetSocket socket);

    /** Closes a channel past all its handlers, because those of Vert.x and TLS wait for queued writes. */
    static void abort(ChannelHandlerContext handler) {
        ChannelHandlerContext first = handler.pipeline().firstContext();
        if (first != null) {
            var unused = first.close();
        }
    }

    HttpClient newHttpClient(HttpClientOptions options);

    /** Returns the metrics for a broker's requests, or null if metrics are disabled. */
    @Nullable
    Requests requestsTo(SocketAddress broker, String namespace);

    /** Returns the tracer, or null if tracing is disabled. */
    @Nullable
    VertxTracer<?, ?> tracer();

    static VertxInternals of(Vertx vertx) {
        return Vertx4Internals.isThere() ? new Vertx4Internals(vertx) : new Vertx5Internals(vertx);
    }
}
