// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.AbstractChannel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelMetadata;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/** A Netty channel over a {@link Network.Socket}, so that real handlers can frame and parse its bytes. */
public final class SimChannel extends AbstractChannel {

    private static final ChannelMetadata METADATA = new ChannelMetadata(false);
    private static final SocketAddress ADDRESS = InetSocketAddress.createUnresolved("simulation", 0);

    private final ChannelConfig config = new DefaultChannelConfig(this);
    private final Network.Socket socket;
    private SimChannel peer;
    private boolean isOpen = true;

    private SimChannel(Network.Socket socket) {
        super(null);
        this.socket = socket;
    }

    /** Returns the channel of this end of a connection. Its {@link #peer} is the channel of the other end. */
    public static SimChannel pair(Network.Socket socket) {
        SimChannel near = new SimChannel(socket);
        near.peer = new SimChannel(socket.peer());
        near.peer.peer = near;
        return near;
    }

    public SimChannel peer() {
        return peer;
    }

    /** Binds the channel to the calling event loop, and returns the last handler of its pipeline. */
    public ChannelHandlerContext open(EventLoop loop) {
        ChannelFuture unused = loop.register(new DefaultChannelPromise(this, loop));
        socket.onClosed(() -> loop.execute(this::close));
        if (!socket.isOpen()) {
            loop.execute(this::close);
        }
        return pipeline().addLast("last", new ChannelInboundHandlerAdapter()).lastContext();
    }

    @Override
    protected void doWrite(ChannelOutboundBuffer buffers) {
        for (ByteBuf buffer = (ByteBuf) buffers.current(); buffer != null; buffer = (ByteBuf) buffers.current()) {
            while (buffer.isReadable()) {
                byte[] segment = new byte[Math.min(buffer.readableBytes(), Network.SEGMENT_BYTES)];
                buffer.readBytes(segment);
                socket.send(segment.length, () -> peer.eventLoop().execute(() -> peer.receive(segment)));
            }
            buffers.remove();
        }
    }

    private void receive(byte[] segment) {
        if (isOpen) {
            pipeline().fireChannelRead(Unpooled.wrappedBuffer(segment)).fireChannelReadComplete();
        }
    }

    @Override
    protected void doClose() {
        isOpen = false;
        socket.close();
    }

    @Override
    protected AbstractUnsafe newUnsafe() {
        return new AbstractUnsafe() {
            @Override
            public void connect(SocketAddress remote, SocketAddress local, ChannelPromise promise) {
                throw new UnsupportedOperationException();
            }
        };
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return loop instanceof SimEventLoop;
    }

    @Override
    protected SocketAddress localAddress0() {
        return ADDRESS;
    }

    @Override
    protected SocketAddress remoteAddress0() {
        return ADDRESS;
    }

    @Override
    protected void doBind(SocketAddress local) {}

    @Override
    protected void doDisconnect() {}

    @Override
    protected void doBeginRead() {}

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return isOpen;
    }

    @Override
    public boolean isActive() {
        return isOpen;
    }

    @Override
    public ChannelMetadata metadata() {
        return METADATA;
    }
}
