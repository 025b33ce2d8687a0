// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.InternetProtocolFamily;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.vertx.core.datagram.DatagramSocketOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.transport.Transport;
import java.net.InetSocketAddress;
import java.util.concurrent.ThreadFactory;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Wraps Vert.x's transport to add TLS to the connections of the event bus.
 *
 * <p>The bus copies its options through JSON, which can express neither a certificate in memory nor a port that also
 * accepts plaintext. So this class installs TLS ahead of Vert.x's handlers, which see only decrypted bytes.
 */
public final class BusTransport implements Transport, io.vertx.core.spi.transport.Transport {

    private final io.vertx.core.spi.transport.Transport real;
    private final String name;
    private final NodeTls tls;
    private final OlderNodes older;
    private final int port;
    private final Predicate<InetSocketAddress> encrypted;

    /**
     * @param port the port of this node's event bus
     * @param encrypted returns true for the bus address of a node that uses TLS
     */
    public BusTransport(NodeTls tls, OlderNodes older, int port, Predicate<InetSocketAddress> encrypted) {
        Transport best = Transport.nativeTransport();
        Transport chosen = best != null && best.available() ? best : Transport.NIO;
        this.real = chosen.implementation();
        this.name = chosen.name();
        this.tls = tls;
        this.older = older;
        this.port = port;
        this.encrypted = encrypted;
    }

    @Override
    public ChannelFactory<? extends Channel> channelFactory(boolean domainSocket) {
        ChannelFactory<? extends Channel> factory = real.channelFactory(domainSocket);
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
            SslHandler handler = new SslHandler(tls.engine(true));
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

    @Override
    public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domainSocket) {
        ChannelFactory<? extends ServerChannel> factory = real.serverChannelFactory(domainSocket);
        return () -> {
            ServerChannel made = factory.newChannel();
            made.pipeline().addFirst(new Accepted());
            return made;
        };
    }

    private final class Accepted extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext listening, Object message) {
            if (message instanceof Channel accepted
                    && listening.channel().localAddress() instanceof InetSocketAddress bound
                    && bound.getPort() == port) {
                accepted.pipeline().addFirst(new BusTlsHandler(tls, older));
            }
            listening.fireChannelRead(message);
        }
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public boolean available() {
        return true;
    }

    @Override
    public boolean isAvailable() {
        return true;
    }

    @Override
    public @Nullable Throwable unavailabilityCause() {
        return null;
    }

    @Override
    public io.vertx.core.spi.transport.Transport implementation() {
        return this;
    }

    @Override
    public boolean supportsDomainSockets() {
        return real.supportsDomainSockets();
    }

    @Override
    public boolean supportFileRegion() {
        return real.supportFileRegion();
    }

    @Override
    public java.net.SocketAddress convert(SocketAddress address) {
        return real.convert(address);
    }

    @Override
    public SocketAddress convert(java.net.SocketAddress address) {
        return real.convert(address);
    }

    @Override
    public IoHandlerFactory ioHandlerFactory() {
        return real.ioHandlerFactory();
    }

    @Override
    public EventLoopGroup eventLoopGroup(int type, int threads, ThreadFactory factory, int ioRatio) {
        return real.eventLoopGroup(type, threads, factory, ioRatio);
    }

    @Override
    @SuppressWarnings("deprecation") // as declared by Vert.x
    public DatagramChannel datagramChannel(InternetProtocolFamily family) {
        return real.datagramChannel(family);
    }

    @Override
    public ChannelFactory<? extends DatagramChannel> datagramChannelFactory() {
        return real.datagramChannelFactory();
    }

    @Override
    public void configure(DatagramChannel channel, DatagramSocketOptions options) {
        real.configure(channel, options);
    }

    @Override
    public void configure(TcpConfig config, boolean domainSocket, Bootstrap bootstrap) {
        real.configure(config, domainSocket, bootstrap);
    }

    @Override
    public void configure(TcpConfig config, boolean domainSocket, ServerBootstrap bootstrap) {
        real.configure(config, domainSocket, bootstrap);
    }
}
