// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamSettings;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.time.Instant;

/**
 * The status and the headers of the response to a HEAD, a catch-up read or a long poll.
 *
 * @param from where the read begins
 * @param isLive whether it is a long poll
 * @param isPublic whether shared caches may store the response
 */
record ReadResponse(RoutingContext ctx, ClientOffset from, boolean isLive, EntityTags tags, boolean isPublic) {

    private static final int MIN_COMPRESSED_BYTES = 1_024;

    /** A cache answers for this long, although the stream may have grown, or been deleted if it is closed. */
    private static final String PUBLIC_OPEN = "public, max-age=5";

    private static final String PUBLIC_CLOSED = "public, max-age=60";

    boolean compresses(StreamSettings settings) {
        return !isLive && EventEncoder.isText(settings) && Gzip.isAccepted(ctx.request());
    }

    void sendHead(StreamReply end) {
        if (!endByCondition(end)) {
            HttpReplies.end(
                    describe(end).putHeader("content-type", end.settings().contentType()));
        }
    }

    /** Sends a reply that reaches the stream's end, and has at most {@link HttpReplies#SMALL_BYTES}. */
    void sendSmall(StreamReply reply) {
        if (endByCondition(reply)) {
            return;
        }
        HttpServerResponse response = describe(reply);
        boolean keepsPartial = reply.messages().isEmpty() && !reply.closed();
        if (keepsPartial) {
            response.putHeader(HttpReplies.NEXT_OFFSET, new ClientOffset(reply.offset(), from.partial()).text());
        }
        if (isLive && reply.messages().isEmpty()) {
            response.headers().remove("etag");
            HttpReplies.end(response.setStatusCode(204));
            return;
        }
        Buffer body = HttpReplies.body(reply, keepsPartial ? new byte[0] : from.partialBytes());
        if (body.length() >= MIN_COMPRESSED_BYTES && compresses(reply.settings())) {
            try (Gzip gzip = new Gzip()) {
                body = gzip.compress(body, true);
            }
            response.putHeader("content-encoding", "gzip");
        }
        response.putHeader("content-type", reply.settings().contentType())
                .end(body)
                .onFailure(lost -> {});
    }

    /** Ends a long poll without news. The client continues at the same offset. */
    void sendNothing() {
        HttpReplies.end(ctx.response()
                .setStatusCode(204)
                .putHeader(HttpReplies.NEXT_OFFSET, from.text())
                .putHeader("stream-cursor", HttpReplies.cursor(ctx.queryParams().get("cursor"))));
    }

    /** Responds with 412 or 304 if the request's conditions say so, and returns true then. */
    boolean endByCondition(StreamReply end) {
        MultiMap headers = ctx.request().headers();
        if (headers.contains("if-match") && !tags.matches(headers.getAll("if-match"), end)) {
            ctx.response().putHeader(HttpReplies.NEXT_OFFSET, end.offset());
            HttpReplies.error(ctx, StreamReply.error(StreamReply.Status.CONDITION_FAILED, "the stream has changed"));
            return true;
        }
        boolean isEmptyPoll = isLive && end.offset().equals(from.offset());
        if (headers.contains("if-none-match")
                && hasTag()
                && !isEmptyPoll
                && tags.isUnmodified(headers.getAll("if-none-match"), from.text(), end)) {
            describe(end).setStatusCode(304).end().onFailure(lost -> {});
            return true;
        }
        return false;
    }

    private boolean hasTag() {
        return !from.offset().equals(StreamRequest.NOW);
    }

    /** Sets the headers of a response that reaches this end. A read also has those of HEAD, because caches turn HEAD into GET. */
    HttpServerResponse describe(StreamReply end) {
        StreamSettings settings = end.settings();
        HttpServerResponse response = HttpReplies.describe(ctx.response(), end)
                .putHeader("stream-up-to-date", "true")
                .putHeader("cache-control", cacheControl(end));
        if (hasTag()) {
            response.putHeader("etag", tags.tag(from.text(), end, compresses(settings)));
        }
        if (!isLive) {
            // One line, because nginx before 1.23 heeds only the last.
            String others = response.headers().get("vary");
            response.putHeader("vary", others == null ? "accept-encoding" : others + ", accept-encoding");
        } else if (!end.closed()) {
            response.putHeader(
                    "stream-cursor", HttpReplies.cursor(ctx.queryParams().get("cursor")));
        }
        if (settings.ttlSeconds() != StreamSettings.NEVER) {
            response.putHeader("stream-ttl", Long.toString(settings.ttlSeconds()));
        }
        if (settings.expiresAtMs() != StreamSettings.NEVER) {
            response.putHeader(
                    "stream-expires-at",
                    Instant.ofEpochMilli(settings.expiresAtMs()).toString());
        }
        return response;
    }

    private String cacheControl(StreamReply end) {
        if (!hasTag()) {
            return "no-store";
        }
        // Writers read the last message for its version, which must be current.
        if (!isPublic || from.offset().equals(StreamRequest.LAST)) {
            return "private, no-cache";
        }
        return end.closed() ? PUBLIC_CLOSED : PUBLIC_OPEN;
    }
}
