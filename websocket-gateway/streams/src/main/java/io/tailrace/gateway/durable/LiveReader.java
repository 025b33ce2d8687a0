// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.gateway.http.Answers;
import io.tailrace.gateway.http.HttpMemory;
import io.tailrace.gateway.login.Login;
import io.tailrace.gateway.loop.ExpiryTimer;
import io.tailrace.gateway.loop.LoopDependencies;
import io.tailrace.gateway.loop.Pulsed;
import io.tailrace.protocol.streams.StreamReply;
import io.tailrace.protocol.streams.StreamReply.Status;
import io.tailrace.protocol.streams.StreamRequest;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A long poll or a stream of server-sent events. It has one read in flight, and begins the next when the connection has
 * accepted the last. After an error it ends the events, and the client learns the cause when it reconnects.
 */
final class LiveReader implements Pulsed {

    /** The specification advises to end events after about a minute. */
    private static final long LIFETIME_MS = 60_000;

    /** The connection is reset after this many pings in which it has not accepted a piece. */
    private static final int MAX_STALLED_PINGS = 3;

    /** Sending many empty lines as events makes them this much larger, and they are copied once. */
    private static final int MAX_GROWTH = 8;

    private final RoutingContext ctx;
    private final HttpServerResponse response;
    private final LoopDependencies shared;
    private final Function<StreamRequest, Future<StreamReply>> reads;
    private final long startMs = SteadyClock.nowMs();
    private long expiryTimer = ExpiryTimer.NONE;
    private boolean isWriting;
    private int stalledPings;
    private boolean isOver;

    LiveReader(RoutingContext ctx, LoopDependencies shared, Function<StreamRequest, Future<StreamReply>> reads) {
        this.ctx = ctx;
        this.response = ctx.response();
        this.shared = shared;
        this.reads = reads;
    }

    /** Runs the first read, and passes on its reply unless the request has ended meanwhile. */
    void start(StreamRequest request, Consumer<StreamReply> onReply) {
        if (response.closed()) {
            return; // The client left during its login, so the end handler would never run.
        }
        shared.pingTimer().add(this);
        expiryTimer = ExpiryTimer.reset(expiryTimer, shared, Login.visitor(ctx), this);
        ctx.addEndHandler(any -> {
            isOver = true;
            shared.pingTimer().remove(this);
            ExpiryTimer.cancel(expiryTimer, shared);
        });
        reads.apply(request).onSuccess(reply -> {
            if (!isOver) {
                onReply.accept(reply);
            }
        });
    }

    /** Begins the events with the reply to the first read. */
    void follow(StreamRequest request, StreamReply first) {
        response.putHeader("content-type", "text/event-stream")
                .putHeader("cache-control", "no-cache, no-store")
                .putHeader("x-accel-buffering", "no")
                .setChunked(true);
        if (!EventEncoder.isText(first.settings())) {
            response.putHeader("stream-sse-data-encoding", "base64");
        }
        shared.loop().metrics().streams(1);
        ctx.addEndHandler(any -> shared.loop().metrics().streams(-1));
        deliver(request, new EventEncoder(HttpReplies.cursor(ctx.queryParams().get("cursor"))), first);
    }

    private void deliver(StreamRequest request, EventEncoder encoder, StreamReply reply) {
        long bytes = HttpReplies.bytes(reply);
        if (reply.status() != Status.OK) {
            drain(0);
            return;
        }
        Future<Void> sent =
                bytes <= HttpReplies.SMALL_BYTES ? write(encoder.encode(reply), 0) : writeLarge(encoder, reply);
        sent.onFailure(lost -> drain(0)).onSuccess(done -> {
            if (isOver || reply.closed() || SteadyClock.nowMs() - startMs >= LIFETIME_MS && encoder.isFlushed()) {
                drain(0);
            } else {
                reads.apply(StreamRequest.read(
                                request.topic(), request.name(), reply.offset(), RequestChecks.MAX_WAIT_MS))
                        .onSuccess(next -> deliver(request, encoder, next));
            }
        });
    }

    private Future<Void> writeLarge(EventEncoder encoder, StreamReply reply) {
        Runnable endWait = WaitingReplies.OF_THIS_PROCESS.add(reply);
        if (endWait == null) {
            return Future.failedFuture("too many large reads are waiting");
        }
        return HttpMemory.ofThisProcess()
                .take(shared.context(), (long) HttpReplies.bytes(reply) * MAX_GROWTH)
                .andThen(done -> endWait.run())
                .compose(share -> {
                    Buffer events = encoder.encode(reply);
                    share.shrink(events.length());
                    return StalledReaders.watch(ctx, write(events, 0)).andThen(done -> share.close());
                });
    }

    private Future<Void> write(Buffer events, int start) {
        recheck();
        if (isOver || response.ended()) {
            return Future.failedFuture("the response has ended");
        }
        int end = Math.min(events.length(), start + HttpReplies.SMALL_BYTES);
        isWriting = true;
        stalledPings = 0;
        return response.write(events.slice(start, end)).compose(written -> {
            isWriting = false;
            return end == events.length() ? Future.succeededFuture() : write(events, end);
        });
    }

    @Override
    public void pingTimer(long nowMs) {
        expiryTimer = ExpiryTimer.reset(expiryTimer, shared, Login.visitor(ctx), this);
        if (isWriting && ++stalledPings > MAX_STALLED_PINGS) {
            StalledReaders.disconnect(ctx);
        }
        recheck();
    }

    @Override
    public void recheck() {
        if (!isOver
                && shared.authenticator().whyLoggedOut(Login.visitor(ctx)) != null
                && (response.headWritten() || Answers.confirmLogin(ctx))) {
            drain(0);
        }
    }

    @Override
    public void drain(long afterMs) {
        if (isOver || response.ended()) {
            return;
        }
        if (!response.headWritten()) {
            HttpReplies.error(ctx, StreamReply.error(Status.UNAVAILABLE, "the node is stopping or busy"));
        } else if (isWriting || !response.isChunked()) {
            response.reset().onFailure(lost -> {});
        } else {
            response.end().onFailure(lost -> {});
        }
    }
}
