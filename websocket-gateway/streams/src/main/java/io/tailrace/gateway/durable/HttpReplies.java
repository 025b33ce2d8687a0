// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.HttpMemory;
import io.tailrace.gateway.http.LargeAnswer;
import io.tailrace.gateway.session.ErrorCode;
import io.tailrace.protocol.streams.StreamReply;
import io.tailrace.protocol.streams.StreamReply.Status;
import io.tailrace.protocol.streams.StreamRequest;
import io.tailrace.protocol.streams.StreamRequest.Producer;
import io.tailrace.protocol.streams.StreamSettings;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.internal.ContextInternal;
import io.vertx.ext.web.RoutingContext;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Writes replies as HTTP responses. */
final class HttpReplies {

    /** A larger body needs a reservation of memory. */
    static final int SMALL_BYTES = 64 * 1024;

    private static final String NEXT_OFFSET = "stream-next-offset";

    /** The specification counts cursors in intervals of 20 seconds since 2024-10-09T00:00:00Z. */
    private static final long CURSOR_EPOCH_MS = 1_728_432_000_000L;

    private static final long CURSOR_MS = 20_000;
    private static final int MAX_CURSOR_STEP = 180;
    private static final Pattern CURSOR = Pattern.compile("[0-9]{1,18}");

    private HttpReplies() {}

    /** Returns a cursor above the client's, so that a cache cannot answer its next request with this response. */
    static String cursor(@Nullable String sent) {
        long current = Math.max(0, StreamHost.clocks().wallMs() - CURSOR_EPOCH_MS) / CURSOR_MS;
        long last = sent != null && CURSOR.matcher(sent).matches() ? Long.parseLong(sent) : -1;
        return Long.toString(
                last < current
                        ? current
                        : last + 1 + ThreadLocalRandom.current().nextInt(MAX_CURSOR_STEP));
    }

    static void write(RoutingContext ctx, StreamRequest request, StreamReply reply, String tagPrefix) {
        HttpServerResponse response = ctx.response();
        if (!reply.offset().isEmpty()) {
            describe(response, reply).putHeader("etag", tag(tagPrefix, StreamRequest.START, reply));
        }
        request.producer().ifPresent(sent -> describe(response, sent, reply));
        if (!reply.status().isSuccess()) {
            error(ctx, reply);
            return;
        }
        int status = reply.status() == Status.OK
                        && request.producer().isPresent()
                        && !request.messages().isEmpty()
                ? 200
                : 204;
        if (HttpMethod.PUT.equals(ctx.request().method()) || reply.status() == Status.CREATED) {
            status = reply.status() == Status.CREATED ? 201 : 200;
            response.putHeader("content-type", reply.settings().contentType());
            String address = ctx.request().absoluteURI();
            if (status == 201 && address != null) {
                response.putHeader("location", address.split("\\?", 2)[0]);
            }
        }
        end(response.setStatusCode(status));
    }

    private static void describe(HttpServerResponse response, Producer sent, StreamReply reply) {
        if (reply.status() == Status.SEQUENCE_GAP) {
            response.putHeader(
                            "producer-expected-seq",
                            Long.toString(
                                    reply.producer().map(last -> last.seq() + 1).orElse(0L)))
                    .putHeader("producer-received-seq", Long.toString(sent.seq()));
        } else {
            reply.producer().ifPresent(last -> response.putHeader("producer-epoch", Long.toString(last.epoch()))
                    .putHeader("producer-seq", Long.toString(last.seq())));
        }
    }

    private static HttpServerResponse describe(HttpServerResponse response, StreamReply reply) {
        if (reply.closed()) {
            response.putHeader("stream-closed", "true");
        }
        return response.putHeader(NEXT_OFFSET, reply.offset());
    }

    private static String tag(String prefix, String from, StreamReply reply) {
        return '"' + prefix + from + ':' + reply.offset() + (reply.closed() ? ":c\"" : "\"");
    }

    static void head(RoutingContext ctx, StreamReply reply, String tagPrefix) {
        StreamSettings settings = reply.settings();
        HttpServerResponse response = describe(ctx.response(), reply)
                .putHeader("content-type", settings.contentType())
                .putHeader("etag", tag(tagPrefix, StreamRequest.START, reply));
        if (settings.ttlSeconds() != StreamSettings.NEVER) {
            response.putHeader("stream-ttl", Long.toString(settings.ttlSeconds()));
        }
        if (settings.expiresAtMs() != StreamSettings.NEVER) {
            response.putHeader(
                    "stream-expires-at",
                    Instant.ofEpochMilli(settings.expiresAtMs()).toString());
        }
        end(response);
    }

    static void read(RoutingContext ctx, StreamRequest request, StreamReply reply, String tagPrefix) {
        HttpServerResponse response = ctx.response();
        boolean isLive = request.waitMs() > 0;
        boolean isEmptyPoll = isLive && reply.messages().isEmpty();
        boolean isCacheable = !isEmptyPoll && !request.offset().equals(StreamRequest.NOW);
        String tag = tag(tagPrefix, request.offset(), reply);
        // The headers are set last, because a response that gets no memory becomes an error.
        ctx.addHeadersEndHandler(last -> {
            if (response.getStatusCode() >= 400) {
                return;
            }
            describe(response, reply);
            if (reply.upToDate()) {
                response.putHeader("stream-up-to-date", "true");
            }
            if (isLive && !reply.closed()) {
                response.putHeader("stream-cursor", cursor(ctx.queryParams().get("cursor")));
            }
            if (isCacheable) {
                // Only a range inside the stream never changes: its end grows, and its name may be used again.
                boolean isFixed = !reply.upToDate() && StreamOffset.isValid(request.offset());
                response.putHeader("etag", tag)
                        .putHeader("cache-control", isFixed ? "private, max-age=60" : "private, no-cache");
            }
        });
        String type = reply.settings().contentType();
        long bytes = bytes(reply);
        if (isEmptyPoll) {
            end(response.setStatusCode(204));
        } else if (isCacheable
                && HttpRequests.tags(ctx.request().headers().getAll("if-none-match"))
                        .contains(tag.replace("\"", ""))) {
            end(response.setStatusCode(304));
        } else if (bytes > SMALL_BYTES) {
            sendLarge(ctx, reply);
        } else {
            response.putHeader("content-type", type)
                    .putHeader("cache-control", "no-store")
                    .end(body(reply))
                    .onFailure(lost -> {});
        }
    }

    private static void sendLarge(RoutingContext ctx, StreamReply reply) {
        Runnable endWait = WaitingReplies.OF_THIS_PROCESS.add(reply);
        if (endWait == null) {
            error(ctx, StreamReply.error(Status.BUSY, "too many large reads are waiting at this node"));
            return;
        }
        ctx.addEndHandler(any -> endWait.run());
        HttpMemory.ofThisProcess()
                .take((ContextInternal) ctx.vertx().getOrCreateContext(), 2L * bytes(reply))
                .compose(share -> Future.succeededFuture()
                        .compose(now -> {
                            endWait.run();
                            Buffer body = body(reply);
                            share.shrink(body.length());
                            return StalledReaders.watch(
                                    ctx, LargeAnswer.write(ctx, reply.settings().contentType(), body));
                        })
                        .andThen(done -> share.close()))
                .onFailure(failure -> {
                    if (ctx.response().headWritten()) {
                        StalledReaders.disconnect(ctx);
                    } else {
                        ctx.fail(failure);
                    }
                });
    }

    /** Returns at least the size of the body. */
    static int bytes(StreamReply reply) {
        int bytes = 2;
        for (ByteBuffer message : reply.messages()) {
            bytes += message.remaining() + 1;
        }
        return bytes;
    }

    /** Joins the messages; those of a JSON stream become an array. */
    static Buffer body(StreamReply reply) {
        boolean isJson = reply.settings().isJson();
        Buffer body = Buffer.buffer(bytes(reply));
        if (isJson) {
            body.appendByte((byte) '[');
        }
        for (ByteBuffer message : reply.messages()) {
            if (isJson && body.length() > 1) {
                body.appendByte((byte) ',');
            }
            body.appendBytes(message.array(), message.arrayOffset() + message.position(), message.remaining());
        }
        return isJson ? body.appendByte((byte) ']') : body;
    }

    private static void end(HttpServerResponse response) {
        response.putHeader("cache-control", "no-store").end().onFailure(lost -> {});
    }

    static void error(RoutingContext ctx, StreamReply reply) {
        HttpServerResponse response = ctx.response();
        String text = reply.text();
        switch (reply.status()) {
            case NOT_FOUND -> error(response, 404, "not-found", text);
            case GONE -> error(response.putHeader("tailrace-earliest-offset", reply.offset()), 410, "gone", text);
            case CLOSED -> error(response, 409, "closed", text);
            case CONFLICT -> error(response, 409, "conflict", text);
            case SEQUENCE_GAP -> error(response, 409, "sequence-gap", text);
            case CONDITION_FAILED -> error(response, 412, "condition-failed", text);
            case STALE_EPOCH -> error(response, 403, "stale-epoch", text);
            case INVALID -> Answers.error(response, ErrorCode.BAD_FRAME, text);
            case TOO_LARGE -> Answers.error(response, ErrorCode.TOO_LARGE, text);
            case NOT_AUTHORIZED -> Answers.error(response, ErrorCode.NOT_AUTHORIZED, text);
            case BUSY -> Answers.json(response.putHeader("retry-after", "1"), 429, Answers.error("limit", true, text));
            case UNAVAILABLE -> Answers.error(response.putHeader("retry-after", "1"), ErrorCode.UNAVAILABLE, text);
            case UNKNOWN -> Answers.error(response, ErrorCode.UNKNOWN, text);
            case OK, CREATED, UNCHANGED -> throw new IllegalArgumentException(reply.status() + " is no error");
        }
    }

    static void error(HttpServerResponse response, int status, String code, String text) {
        Answers.json(response, status, Answers.error(code, false, text));
    }
}
