// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.tailrace.broker.bus.RecordWire;
import io.tailrace.broker.controller.PingLinks;
import io.tailrace.broker.net.Channels;
import io.tailrace.cluster.liveness.Ping;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Context;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetSocket;
import io.vertx.core.spi.transport.Transport;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries pings over streams of the cluster port, on an event loop of their own. Each frame ({@link PeerFrames}) is one
 * ping or one response, and responses come in the order of their pings.
 */
public final class PingStreams implements PingLinks {

    private static final Logger LOG = LoggerFactory.getLogger(PingStreams.class);

    private static final long REDIAL_MS = 1_000;

    private record Sent(long timeMs, Consumer<Ping.Reply> onReply) {}

    private final PeerVerticle peers;
    private final IntFunction<Optional<PeerAddress>> addresses;
    private final long timeoutMs;
    private final ContextInternal context;
    private final Map<Integer, Outbound> outbound = new HashMap<>();
    private final Set<Channel> inbound = new HashSet<>();
    private boolean isClosed;

    /** @param timeoutMs a connection is given up after this silence, because TCP may wait minutes before it retransmits */
    public PingStreams(Vertx vertx, PeerVerticle peers, IntFunction<Optional<PeerAddress>> addresses, long timeoutMs) {
        this.peers = peers;
        this.addresses = addresses;
        this.timeoutMs = timeoutMs;
        VertxInternal internal = (VertxInternal) vertx;
        EventLoopGroup thread = internal.transport()
                .eventLoopGroup(Transport.IO_EVENT_LOOP_GROUP, 1, new DefaultThreadFactory("tailrace-pings", true), 50);
        // The thread outlives those of Vert.x, which may hand it work until they end.
        var unused = internal.nettyEventLoopGroup().terminationFuture().addListener(ended -> {
            var unusedToo = thread.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        });
        this.context = internal.contextBuilder()
                .withThreadingModel(ThreadingModel.EVENT_LOOP)
                .withEventLoop(thread.next())
                .build();
    }

    @Override
    public Context context() {
        return context;
    }

    @Override
    public void serve(Function<Ping, Ping.Reply> handler) {
        peers.serveStreams(
                PeerVerticle.PINGS,
                socket -> Channels.moveStream(
                        ((NetSocketInternal) socket).channelHandlerContext(),
                        context.nettyEventLoop(),
                        moved -> accept(moved.channel(), handler)));
    }

    private void accept(Channel channel, Function<Ping, Ping.Reply> handler) {
        if (isClosed) {
            close(channel);
            return;
        }
        inbound.add(channel);
        channel.config().setOption(ChannelOption.SO_KEEPALIVE, true); // a lost machine closes no connection
        channel.pipeline().addLast(new Inbound(channel, handler));
    }

    @Override
    public void connect(int nodeId) {
        if (!isClosed && !outbound.containsKey(nodeId)) {
            addresses.apply(nodeId).ifPresent(to -> new Outbound(nodeId, to).dial());
        }
    }

    @Override
    public boolean send(int nodeId, Ping ping, Consumer<Ping.Reply> onReply) {
        Outbound link = outbound.get(nodeId);
        return link != null && link.send(ping, onReply);
    }

    @Override
    public void close() {
        isClosed = true;
        peers.endStreams(PeerVerticle.PINGS);
        List.copyOf(outbound.values()).forEach(Outbound::close);
        List.copyOf(inbound).forEach(PingStreams::close);
    }

    private static void close(Channel channel) {
        ChannelFuture unused = channel.close();
    }

    private static Buffer encode(Record message) {
        Buffer bytes = Buffer.buffer();
        RecordWire.write(message.getClass(), message, bytes);
        return bytes;
    }

    /** The connection for this node's pings to another. */
    private final class Outbound {

        private final int nodeId;
        private final PeerAddress to;
        private final Queue<Sent> unanswered = new ArrayDeque<>();
        private @Nullable NetSocket socket;

        Outbound(int nodeId, PeerAddress to) {
            this.nodeId = nodeId;
            this.to = to;
        }

        void dial() {
            outbound.put(nodeId, this);
            peers.open(to, PeerVerticle.PINGS, new AdaptiveRecvByteBufAllocator(), timeoutMs)
                    .onSuccess(this::opened)
                    .onFailure(failure -> {
                        LOG.debug("cannot open a connection for pings to node {}", nodeId, failure);
                        if (!isClosed) {
                            context.setTimer(REDIAL_MS, due -> close());
                        }
                    });
        }

        private void opened(NetSocket opened) {
            socket = opened;
            PeerFrames frames = new PeerFrames(this::take, this::close);
            frames.trusted();
            opened.handler(frames).exceptionHandler(this::fail).closeHandler(closed -> close());
            if (isClosed) {
                close();
            }
        }

        boolean send(Ping ping, Consumer<Ping.Reply> onReply) {
            NetSocket open = socket;
            if (open == null) {
                return false;
            }
            long nowMs = SteadyClock.nowMs();
            Sent oldest = unanswered.peek();
            if ((oldest != null && nowMs - oldest.timeMs() > timeoutMs)
                    || !to.equals(addresses.apply(nodeId).orElse(to))) {
                close();
                return false;
            }
            unanswered.add(new Sent(nowMs, onReply));
            PeerVerticle.send(open, encode(ping));
            return true;
        }

        private void take(Buffer frame) {
            Sent sent = unanswered.poll();
            if (sent == null) {
                close();
                return;
            }
            try {
                sent.onReply().accept(RecordWire.read(Ping.Reply.class, frame, 0));
            } catch (IllegalArgumentException malformed) {
                fail(malformed);
            }
        }

        private void fail(Throwable cause) {
            logFailure(to, cause);
            close();
        }

        void close() {
            outbound.remove(nodeId, this);
            NetSocket open = socket;
            socket = null;
            if (open != null) {
                PeerVerticle.close(open);
            }
        }
    }

    private static void logFailure(Object peer, Throwable cause) {
        (cause instanceof IOException ? LOG.atDebug() : LOG.atWarn())
                .log("the connection for pings with {} has failed: {}", peer, cause.toString());
    }

    /** The connection for another node's pings to this one. */
    private final class Inbound extends SimpleChannelInboundHandler<ByteBuf> {

        private final Channel channel;
        private final PeerFrames frames;

        Inbound(Channel channel, Function<Ping, Ping.Reply> handler) {
            this.channel = channel;
            this.frames = new PeerFrames(
                    frame -> respond(handler.apply(RecordWire.read(Ping.class, frame, 0))), () -> close(channel));
            frames.trusted();
        }

        private void respond(Ping.Reply reply) {
            if (channel.isWritable()) {
                ChannelFuture unused = channel.writeAndFlush(
                        Unpooled.wrappedBuffer(PeerFrames.framed(encode(reply)).getBytes()), channel.voidPromise());
            } else {
                close(channel); // the other node reads no responses
            }
        }

        @Override
        protected void channelRead0(ChannelHandlerContext stream, ByteBuf bytes) {
            frames.handle(Buffer.buffer(ByteBufUtil.getBytes(bytes)));
        }

        @Override
        public void channelInactive(ChannelHandlerContext stream) {
            inbound.remove(channel);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext stream, Throwable cause) {
            logFailure(channel.remoteAddress(), cause);
            close(channel);
        }
    }
}
