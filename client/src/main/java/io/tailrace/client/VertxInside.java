// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.netty.buffer.ByteBuf;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.tracing.VertxTracer;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What libraries need of Vert.x and its public API does not have. It is in other places in Vert.x 4 than in 5; the client works with both. */
interface VertxInside {

    /** The requests to a broker, as Vert.x' metrics see them. */
    interface Requests {

        /** @return stands for the request until it is {@link #answered} or {@link #lost} */
        @Nullable
        Object sent(String api, int bytes);

        void answered(@Nullable Object request, int bytes);

        void lost(@Nullable Object request);

        void close();
    }

    /** A new context with an event loop, for the caller alone. */
    Context newContext();

    /** As {@link #newContext}. What is opened on it stays open until it is closed, also while Vert.x closes. */
    Context newLastingContext();

    /** The same event loop, with local data of its own. */
    Context duplicate(Context context);

    /**
     * Runs when the calling verticle has stopped, or if there is none when Vert.x closes, which waits until the hook calls back.
     *
     * @return takes the hook away
     */
    Runnable beforeClose(Consumer<Runnable> hook);

    /** Sends these bytes as they are, without a copy. */
    Buffer buffer(ByteBuffer... pieces);

    /** Gives the handler what comes. The bytes are there until it returns. */
    void read(NetSocket socket, Consumer<ByteBuf> handler);

    HttpClient newHttpClient(HttpClientOptions options);

    /** Null if metrics are off. */
    @Nullable
    Requests requestsTo(SocketAddress broker, String namespace);

    /** Null if tracing is off. */
    @Nullable
    VertxTracer<?, ?> tracer();

    static VertxInside of(Vertx vertx) {
        return Vertx4Inside.isThere() ? new Vertx4Inside(vertx) : new Vertx5Inside(vertx);
    }
}
