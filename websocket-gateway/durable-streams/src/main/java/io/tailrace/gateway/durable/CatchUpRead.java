// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.gateway.http.HttpMemory;
import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.internal.ContextInternal;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends everything up to a stream's current end in one response, because the stock clients take a response for the whole.
 *
 * <p>It holds one page of messages, and writes a piece when the connection has accepted the last. If the client stalls, it
 * drops the page and reads it again later. After an error it resets the connection, so that the client cannot take a
 * part for the whole. Confined to the request's event loop.
 */
final class CatchUpRead {

    private static final long CHECK_MS = 100;

    /** A stalled client keeps its page for this long, or for one check while others wait for memory. */
    private static final long KEEP_PAGE_MS = 3_000;

    private static final long MAX_IDLE_MS = 60_000;
    private static final long NO_TIMER = -1;

    /** @param before the number of the response's messages before this page */
    private record Page(StreamReply reply, long before, HttpMemory.Share memory) {}

    private final ReadResponse read;
    private final RoutingContext ctx;
    private final ContextInternal context;
    private final StreamRequest request;
    private final Function<StreamRequest, Future<StreamReply>> leader;
    private final BooleanSupplier isRevoked;
    private final Promise<Void> ended = Promise.promise();

    /** The position after the messages that precede the response; only its count and its id are known. */
    private StreamOffset start = StreamOffset.ZERO;

    /** The offset at which the current or the next page begins. */
    private String pageOffset;

    private @Nullable Page page;
    private @Nullable Gzip gzip;
    private long progressMs = SteadyClock.nowMs();
    private long timer = NO_TIMER;
    private boolean isWriting;

    /** @param leader never fails */
    CatchUpRead(
            ReadResponse read,
            StreamRequest request,
            Function<StreamRequest, Future<StreamReply>> leader,
            BooleanSupplier isRevoked) {
        this.read = read;
        this.ctx = read.ctx();
        this.context = (ContextInternal) ctx.vertx().getOrCreateContext();
        this.request = request;
        this.leader = leader;
        this.isRevoked = isRevoked;
        this.pageOffset = request.offset();
    }

    /** Sends the response, given the first page. Completes when the response has ended in any way. */
    Future<Void> start(StreamReply first) {
        StreamOffset after = StreamOffset.parse(first.offset());
        start = new StreamOffset(0, after.count() - first.messages().size(), after.streamId());
        ctx.addEndHandler(any -> finish());
        // The end must not refer to the messages, which a stalled reader drops.
        StreamReply known = first.upToDate() ? withoutMessages(first) : null;
        hold(first, 0)
                .transform(held -> known != null
                        ? Future.succeededFuture(known)
                        : leader.apply(StreamRequest.head(request.topic(), request.name())))
                .onSuccess(end -> begin(end, after));
        return ended.future();
    }

    private static StreamReply withoutMessages(StreamReply reply) {
        return new StreamReply(
                reply.status(),
                "",
                reply.settings(),
                reply.offset(),
                true,
                reply.closed(),
                List.of(),
                reply.producer());
    }

    private void begin(StreamReply end, StreamOffset afterFirstPage) {
        if (isOver()) {
            return;
        }
        if (end.status() != Status.OK) {
            fail(end);
            return;
        }
        StreamOffset last = StreamOffset.parse(end.offset());
        if (last.streamId() != start.streamId() || last.count() < afterFirstPage.count()) {
            fail(StreamReply.error(Status.UNAVAILABLE, "the stream was replaced during the read"));
        } else if (!read.endByCondition(end)) {
            send(
                    end,
                    new BodyPieces(
                            end.settings().isJson(),
                            last.count() - start.count(),
                            read.from().partialBytes()));
        }
    }

    /** Reserves the memory of a page and keeps it, or fails if there is none. */
    private Future<Void> hold(StreamReply reply, long before) {
        return WaitingReplies.of(context.owner())
                .reserve(context, reply, 0)
                .onSuccess(memory -> {
                    page = new Page(reply, before, memory);
                    if (isOver()) {
                        dropPage();
                    } else {
                        scheduleCheck();
                    }
                })
                .mapEmpty();
    }

    private void send(StreamReply end, BodyPieces body) {
        Page current = page;
        if (isOver()) {
            return;
        }
        if (isRevoked.getAsBoolean()) {
            fail(StreamReply.error(Status.NOT_AUTHORIZED, "the token was revoked"));
            return;
        }
        if (current == null) {
            readPage(end, body);
            return;
        }
        HttpServerResponse response = ctx.response().headWritten() ? ctx.response() : putHeaders(end);
        Buffer piece = body.next(current.reply.messages(), current.before);
        if (body.isDone()
                || body.messagesDone()
                        >= current.before + current.reply.messages().size()) {
            pageOffset = current.reply.offset();
            dropPage();
        }
        Buffer bytes = gzip == null ? piece : gzip.compress(piece, body.isDone());
        isWriting = true;
        progressMs = SteadyClock.nowMs();
        response.write(bytes).onFailure(lost -> finish()).onSuccess(written -> {
            isWriting = false;
            progressMs = SteadyClock.nowMs();
            if (body.isDone()) {
                endResponse();
            } else {
                context.runOnContext(later -> send(end, body));
            }
        });
    }

    private HttpServerResponse putHeaders(StreamReply end) {
        HttpServerResponse response = read.describe(end)
                .putHeader("content-type", end.settings().contentType())
                .setChunked(true);
        if (read.compresses(end.settings())) {
            gzip = new Gzip();
            response.putHeader("content-encoding", "gzip");
        }
        return response;
    }

    private void endResponse() {
        if (!isOver()) {
            // HTTP/1.0 has no chunks, so only the end of the connection ends the body.
            ctx.response()
                    .end()
                    .compose(sent -> ctx.request().version() == HttpVersion.HTTP_1_0
                            ? ctx.request().connection().close()
                            : Future.succeededFuture())
                    .onComplete(done -> finish());
        }
    }

    private void readPage(StreamReply end, BodyPieces body) {
        leader.apply(StreamRequest.read(request.topic(), request.name(), pageOffset, 0))
                .onSuccess(reply -> {
                    if (isOver()) {
                        return;
                    }
                    if (reply.status() == Status.UNAVAILABLE || reply.status() == Status.BUSY) {
                        retry(end, body, reply);
                        return;
                    }
                    if (reply.status() != Status.OK) {
                        fail(reply);
                        return;
                    }
                    StreamOffset after = StreamOffset.parse(reply.offset());
                    long before = after.count() - reply.messages().size() - start.count();
                    if (after.streamId() != start.streamId()
                            || reply.messages().isEmpty()
                            || before > body.messagesDone()) {
                        fail(StreamReply.error(Status.UNAVAILABLE, "the stream has changed during the read"));
                        return;
                    }
                    hold(reply, before)
                            .onSuccess(held -> send(end, body))
                            .onFailure(full -> retry(end, body, WaitingReplies.NO_ROOM));
                });
    }

    private void retry(StreamReply end, BodyPieces body, StreamReply error) {
        long idleMs = SteadyClock.nowMs() - progressMs;
        if (idleMs >= MAX_IDLE_MS) {
            fail(error);
        } else {
            long backoffMs = CHECK_MS + ThreadLocalRandom.current().nextLong(CHECK_MS + idleMs / 4);
            context.setTimer(backoffMs, due -> send(end, body));
        }
    }

    private void scheduleCheck() {
        context.owner().cancelTimer(timer);
        timer = context.setTimer(page != null ? CHECK_MS : KEEP_PAGE_MS, due -> check());
    }

    private void check() {
        long stalledMs = isWriting ? SteadyClock.nowMs() - progressMs : 0;
        if (stalledMs >= MAX_IDLE_MS) {
            fail(StreamReply.error(Status.UNAVAILABLE, "the client does not read"));
            return;
        }
        if (stalledMs >= KEEP_PAGE_MS
                || stalledMs >= CHECK_MS && HttpMemory.of(context.owner()).isShort()) {
            dropPage();
        }
        scheduleCheck();
    }

    private void dropPage() {
        if (page != null) {
            page.memory.close();
            page = null;
        }
    }

    private boolean isOver() {
        return ended.future().isComplete();
    }

    private void fail(StreamReply error) {
        if (ctx.response().headWritten()) {
            StalledReaders.disconnect(ctx);
        } else {
            HttpReplies.error(ctx, error);
        }
        finish();
    }

    private void finish() {
        context.owner().cancelTimer(timer);
        dropPage();
        if (gzip != null) {
            gzip.close();
        }
        ended.tryComplete();
    }
}
