// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.function.Predicate;

/**
 * Wraps Vert.x's transport to add TLS to the connections of the event bus.
 *
 * <p>The bus copies its options through JSON, which can express neither a certificate in memory nor a port that also
 * accepts plaintext. So this class installs TLS ahead of Vert.x's handlers, which see only decrypted bytes.
 */
public final class BusTransport extends AcceptingTransport {

    private final NodeTls tls;
    private final Predicate<InetSocketAddress> encrypted;

    /**
     * @param port the port of this node's event bus
     * @param encrypted returns true for the bus address of a node that uses TLS
     */
    public BusTransport(NodeTls tls, OlderNodes older, int port, Predicate<InetSocketAddress> encrypted) {
        super(best(), port, accepted -> accepted.pipeline().addFirst(new BusTlsHandler(tls, older)));
        this.tls = tls;
        this.encrypted = encrypted;
    }

    @Override
    public ChannelFactory<? extends Channel> channelFactory(boolean domainSocket) {
        ChannelFactory<? extends Channel> factory = super.channelFactory(domainSocket);
        return () -> {
            Channel made = factory.newChannel();
            made.pipeline().addFirst(new Dial());
            return made;
        };
    }

    /** Adds TLS to an outgoing connection if its target needs it. */
    private final class Dial extends ChannelOutboundHandlerAdapter {
        @Override
        public void connect(
                ChannelHandlerContext channel,
                java.net.SocketAddress remote,
                java.net.SocketAddress local,
                ChannelPromise promise) {
            if (remote instanceof InetSocketAddress to && encrypted.test(to)) {
                encrypt(channel, remote, local, promise);
            } else {
                ChannelFuture unused = channel.connect(remote, local, promise);
            }
            channel.pipeline().remove(this);
        }

        /** Completes the connect only after the handshake, because the bus starts its response timers then. */
        private void encrypt(
                ChannelHandlerContext channel,
                java.net.SocketAddress remote,
                java.net.SocketAddress local,
                ChannelPromise promise) {
            SslHandler handler = tls.client().newHandler(ByteBufAllocator.DEFAULT);
            handler.setHandshakeTimeoutMillis(NodeTls.HANDSHAKE_TIMEOUT_MS);
            channel.pipeline().addAfter(channel.name(), "node-tls", handler);
            channel.connect(remote, local, channel.newPromise()).addListener(dialled -> {
                if (dialled.isSuccess()) {
                    handler.handshakeFuture().addListener(done -> settle(promise, done));
                } else {
                    settle(promise, dialled);
                }
            });
        }

        private static void settle(ChannelPromise promise, Future<?> done) {
            if (done.isSuccess()) {
                promise.trySuccess();
            } else {
                promise.tryFailure(done.cause());
            }
        }
    }
}
