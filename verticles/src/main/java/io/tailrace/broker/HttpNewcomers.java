// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.netty.channel.ChannelFuture;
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

    private final DescriptorReserve reserve;
    private final AtomicLong toldMs = new AtomicLong();

    HttpNewcomers(DescriptorReserve reserve) {
        this.reserve = reserve;
    }

    @Override
    public void handle(HttpConnection connection) {
        if (connection instanceof HttpServerConnection known
                && reserve.isTouchedBy(known.channelHandlerContext().channel())) {
            ChannelFuture unused = known.channelHandlerContext().channel().close();
            long nowMs = SteadyClock.nowMs();
            long lastMs = toldMs.get();
            if (nowMs - lastMs >= LINE_EACH_MS && toldMs.compareAndSet(lastMs, nowMs)) {
                LOG.warn(
                        "HTTP connections are refused: remote={} reason={}",
                        connection.remoteAddress(),
                        reserve.reason());
            }
        }
    }
}
