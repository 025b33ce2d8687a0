// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.http;

import io.tailrace.cluster.metadata.ClusterImage;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.internal.ContextInternal;
import io.vertx.ext.web.RoutingContext;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Sends HTTP responses that can be large. Each is built only after memory has been reserved for it, and that memory is
 * released when the client has received it.
 */
public final class LargeAnswer {

    public static final String JSON = "application/json";

    /**
     * The size of the pieces in which a response is written, which limits how much of it is copied to direct memory at
     * a time.
     */
    private static final int PIECE_BYTES = 256 * 1024;

    /** A client that accepts no data for this long is disconnected, as other requests wait for the memory. */
    private static final long TIMEOUT_S = 60;

    private LargeAnswer() {}

    /** Estimates the heap that a response needs which lists or scans all topics and partitions. */
    public static long heapBytes(ClusterImage image) {
        long partitions = image.topics().values().stream()
                .mapToLong(topic -> topic.partitions().size())
                .sum();
        return (1 << 20) + 512L * image.topics().size() + 256 * partitions;
    }

    /**
     * Reserves memory, builds the response and sends it.
     *
     * @param heapBytes the estimated heap for building the response
     */
    public static void send(RoutingContext ctx, long heapBytes, String contentType, Supplier<Future<Buffer>> answer) {
        HttpMemory.of(ctx.vertx())
                .take((ContextInternal) ctx.vertx().getOrCreateContext(), heapBytes)
                .compose(share -> make(answer)
                        .onSuccess(body -> share.shrink(body.length()))
                        .compose(body -> write(ctx, contentType, body))
                        .onComplete(any -> share.close()))
                .onFailure(failure -> fail(ctx, failure));
    }

    public static void fail(RoutingContext ctx, Throwable failure) {
        if (ctx.response().headWritten()) {
            ctx.response().reset().onFailure(gone -> {});
        } else {
            ctx.fail(failure);
        }
    }

    /** Turns a synchronous exception into a failed future. */
    private static Future<Buffer> make(Supplier<Future<Buffer>> answer) {
        return Future.succeededFuture().compose(now -> answer.get());
    }

    /** Sends a body for which the caller has reserved memory. */
    public static Future<Void> write(RoutingContext ctx, String contentType, Buffer body) {
        HttpServerResponse response = ctx.response();
        if (response.ended() || response.closed() || !Answers.confirmLogin(ctx)) {
            return Future.succeededFuture();
        }
        response.putHeader("content-type", contentType)
                .putHeader("cache-control", "no-store")
                .putHeader("content-length", Integer.toString(body.length()));
        return HttpMethod.HEAD.equals(ctx.request().method()) ? response.end() : write(response, body, 0);
    }

    private static Future<Void> write(HttpServerResponse response, Buffer body, int start) {
        int end = Math.min(body.length(), start + PIECE_BYTES);
        Buffer piece = body.slice(start, end);
        boolean isLast = end == body.length();
        return (isLast ? response.end(piece) : response.write(piece))
                .timeout(TIMEOUT_S, TimeUnit.SECONDS)
                .compose(written -> isLast ? Future.succeededFuture() : write(response, body, end));
    }
}
