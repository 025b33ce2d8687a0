// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.tailrace.broker.tls.TlsContext;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Guards an incoming connection of the event bus. A peer that starts with TLS must present a node's certificate. A peer without
 * TLS is admitted only while the cluster has nodes that cannot encrypt.
 */
final class BusTlsHandler extends ByteToMessageDecoder {

    /** The first byte of a TLS handshake. A plaintext message begins with its length, which is never that large. */
    static final byte TLS_HANDSHAKE = 22;

    private static final Logger LOG = LoggerFactory.getLogger(BusTlsHandler.class);

    private final NodeTls tls;
    private final OlderNodes older;
    private boolean asked;
    private @Nullable ScheduledFuture<?> silence;

    BusTlsHandler(NodeTls tls, OlderNodes older) {
        this.tls = tls;
        this.older = older;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext channel) {
        silence = channel.executor()
                .schedule(
                        () -> {
                            if (!asked) {
                                refused(channel, "it says nothing");
                                ChannelFuture unused = channel.close();
                            }
                        },
                        NodeTls.HANDSHAKE_TIMEOUT_MS,
                        TimeUnit.MILLISECONDS);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext channel) {
        if (silence != null) {
            silence.cancel(false);
        }
    }

    @Override
    protected void decode(ChannelHandlerContext channel, ByteBuf in, List<Object> out) {
        if (asked || !in.isReadable()) {
            return;
        }
        if (in.getByte(in.readerIndex()) == TLS_HANDSHAKE) {
            SslHandler handler = tls.server().newHandler(ByteBufAllocator.DEFAULT);
            handler.setHandshakeTimeoutMillis(NodeTls.HANDSHAKE_TIMEOUT_MS);
            handler.handshakeFuture().addListener(done -> {
                if (!done.isSuccess() && !NodeTls.isHangUp(done.cause())) {
                    refused(channel, "it does not prove that it is a node: " + TlsContext.describe(done.cause()));
                }
            });
            channel.pipeline().addAfter(channel.name(), "node-tls-failures", new Failures());
            channel.pipeline().replace(this, "node-tls", handler);
            return;
        }
        asked = true;
        channel.channel().config().setAutoRead(false); // buffer nothing for an unauthenticated peer
        older.isOneThere(isThere -> channel.executor().execute(() -> {
            if (isThere) {
                channel.channel().config().setAutoRead(true);
                channel.pipeline().remove(this);
            } else {
                refused(channel, "it does not encrypt");
                ChannelFuture unused = channel.close();
            }
        }));
    }

    /** Drops failures that are already logged or do not matter; Vert.x would log them again. */
    private static final class Failures extends ChannelInboundHandlerAdapter {
        @Override
        public void exceptionCaught(ChannelHandlerContext channel, Throwable failure) {
            LOG.debug("{}: the event bus closes a connection", channel.channel().remoteAddress(), failure);
            ChannelFuture unused = channel.close();
        }
    }

    private void refused(ChannelHandlerContext channel, String why) {
        LOG.atLevel(tls.refusalLevel())
                .log("refused {} at the event bus: {}", channel.channel().remoteAddress(), why);
    }
}
