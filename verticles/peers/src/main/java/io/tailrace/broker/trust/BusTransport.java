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
 * Vert.x' own transport, with TLS on the connections of the event bus.
 *
 * <p>The bus copies its settings by way of JSON, which can say neither that a certificate is in memory nor that a port takes plain connections too for a
 * while. So TLS is put into the connections before anything of Vert.x is: it sees what is decrypted.
 */
public final class BusTransport implements Transport, io.vertx.core.spi.transport.Transport {

    private final io.vertx.core.spi.transport.Transport real;
    private final String name;
    private final NodeTls tls;
    private final OlderNodes older;
    private final int port;
    private final Predicate<InetSocketAddress> encrypted;

    /**
     * @param port of this node's bus
     * @param encrypted decides by its address whether a connection goes to the bus of a node that encrypts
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

    /** Looks at where a connection leads before it is made. */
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

        /** The connection is there when both sides have proved themselves: the bus begins to count then how long answers take. */
        private void encrypt(
                ChannelHandlerContext channel,
                java.net.SocketAddress remote,
                java.net.SocketAddress local,
                ChannelPromise promise) {
            SslHandler handler = new SslHandler(tls.engine(true));
            handler.setHandshakeTimeoutMillis(NodeTls.PATIENCE_MS);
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
    @SuppressWarnings("deprecation") // as Vert.x has it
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
