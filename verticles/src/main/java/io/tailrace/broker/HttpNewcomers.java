// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import io.tailrace.broker.net.DescriptorReserve;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.impl.HttpServerConnection;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes HTTP connections for which the process has no file descriptor to spare. Any event loop. */
final class HttpNewcomers implements Handler<HttpConnection> {

    private static final Logger LOG = LoggerFactory.getLogger(HttpNewcomers.class);

    /** The minimum time between two log lines about closed connections, of which there may be thousands. */
    private static final long LINE_EACH_MS = 10_000;

    private static final AttributeKey<Boolean> GUARDED = AttributeKey.valueOf(HttpNewcomers.class, "guarded");

    private final DescriptorReserve reserve;
    private final AtomicLong toldMs = new AtomicLong();

    HttpNewcomers(DescriptorReserve reserve) {
        this.reserve = reserve;
    }

    @Override
    public void handle(HttpConnection connection) {
        if (connection instanceof HttpServerConnection known) {
            Channel channel = known.channelHandlerContext().channel();
            guard(channel.parent());
            if (refuses(channel)) {
                ChannelFuture unused = channel.close();
            }
        }
    }

    /** Checks later connections as they are accepted, because Vert.x reports one only after its TLS handshake. */
    private void guard(Channel listening) {
        if (listening.attr(GUARDED).setIfAbsent(true) != null) {
            return;
        }
        listening.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object accepted) {
                if (accepted instanceof Channel channel && refuses(channel)) {
                    channel.unsafe().closeForcibly(); // it has no event loop yet
                } else {
                    ctx.fireChannelRead(accepted);
                }
            }
        });
    }

    private boolean refuses(Channel connection) {
        if (!reserve.isTouchedBy(connection)) {
            return false;
        }
        long nowMs = SteadyClock.nowMs();
        long lastMs = toldMs.get();
        if (nowMs - lastMs >= LINE_EACH_MS && toldMs.compareAndSet(lastMs, nowMs)) {
            LOG.warn("HTTP connections are refused: remote={} reason={}", connection.remoteAddress(), reserve.reason());
        }
        return true;
    }
}
