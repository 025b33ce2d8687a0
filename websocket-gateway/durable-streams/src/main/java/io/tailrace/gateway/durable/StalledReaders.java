// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.tailrace.gateway.http.HttpMemory;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.impl.HttpServerConnection;
import io.vertx.ext.web.RoutingContext;

/** Disconnects the clients that hold memory for a response, and do not read it. */
final class StalledReaders {

    private static final long CHECK_MS = 1_000;
    private static final int MAX_IDLE_CHECKS = 60;

    /** Applies while others wait for memory, and is well below the time for which they wait. */
    private static final int MAX_IDLE_CHECKS_IF_SHORT = 3;

    private StalledReaders() {}

    /**
     * Returns the outcome of sending, or a failure if the client has stalled and was disconnected.
     *
     * @param sending writes each piece after the connection has accepted the one before
     */
    static Future<Void> watch(RoutingContext ctx, Future<Void> sending) {
        Promise<Void> outcome = Promise.promise();
        long timer = ctx.vertx().setPeriodic(CHECK_MS, new Handler<>() {
            private long written = ctx.response().bytesWritten();
            private int idleChecks;

            @Override
            public void handle(Long id) {
                idleChecks = ctx.response().bytesWritten() == written ? idleChecks + 1 : 0;
                written = ctx.response().bytesWritten();
                if (idleChecks >= (HttpMemory.of(ctx.vertx()).isShort() ? MAX_IDLE_CHECKS_IF_SHORT : MAX_IDLE_CHECKS)) {
                    disconnect(ctx);
                    outcome.tryFail("the client does not read");
                }
            }
        });
        sending.onComplete(sent -> outcome.tryComplete(), outcome::tryFail);
        return outcome.future().andThen(done -> ctx.vertx().cancelTimer(timer));
    }

    /**
     * Drops the unsent data. With HTTP/1, the response's own reset would wait until the client has read it. With HTTP/1.0,
     * which nginx speaks by default, only a TCP reset tells a cut response from a whole one.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // a failed close leaves nothing to do
    static void disconnect(RoutingContext ctx) {
        if (ctx.request().version() != HttpVersion.HTTP_2
                && ctx.request().connection() instanceof HttpServerConnection connection) {
            ChannelHandlerContext socket = connection.channelHandlerContext();
            if (socket.channel().isOpen()) {
                socket.channel().config().setOption(ChannelOption.SO_LINGER, 0);
            }
            socket.close();
        } else {
            ctx.response().reset().onFailure(lost -> {});
        }
    }
}
