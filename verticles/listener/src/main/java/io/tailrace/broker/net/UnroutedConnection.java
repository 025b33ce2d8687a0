// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.AbstractSniHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.ScheduledFuture;
import io.tailrace.broker.relay.ProxyHeader;
import io.tailrace.broker.relay.RelayNetwork;
import io.tailrace.broker.relay.Routing;
import io.tailrace.broker.tls.TlsContext;
import io.tailrace.cluster.metadata.SharedAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A new connection of a listener with {@link Routing}, until it becomes a {@link ClientConnection} or a {@link Relay}.
 *
 * <p>It reads the PROXY header, applies the connection limits to the client's address, and finds the node from the port or
 * from the TLS server name. A stream from another node skips the first and the last step, so it is never relayed again.
 * Only the connection's event loop uses it.
 */
final class UnroutedConnection extends ChannelInboundHandlerAdapter {

    /** The JDK's limit for a handshake message, and room for its record headers. */
    private static final int MAX_HELLO_BYTES = 33 * 1024;

    private final RoutingLoop loop;
    private final ConnectionServices services;
    private final Channel channel;

    /** The bytes that have been read before the connection has an owner. */
    private final List<ByteBuf> early = new ArrayList<>();

    private InetSocketAddress client;
    private @Nullable ScheduledFuture<?> timer;
    private long waitMs;

    /** The node that the client asks for, if it is not in the cluster. The first bytes then end the connection. */
    private OptionalInt absentNode = OptionalInt.empty();

    /** Gives the connection's place back to the limits. The next owner takes over that duty. */
    private Runnable release = () -> {};

    UnroutedConnection(RoutingLoop loop, Channel channel, InetSocketAddress peer) {
        this.loop = loop;
        this.services = loop.services();
        this.channel = channel;
        this.client = peer;
    }

    /** Starts with a connection that the listener has accepted. */
    void accept() {
        channel.config().setRecvByteBufAllocator(new FrameReads(() -> null));
        HangUpWatch.ignoreHangUp(channel);
        channel.pipeline().addLast(this);
        ProxyHeader.Rules proxy = loop.routing().proxy().orElse(null);
        if (proxy == null || !proxy.trusts(channel)) {
            identify(client);
        } else if (services.reserve(channel, client)) {
            release = services::unreserve;
        } else {
            Channels.close(channel);
        }
        if (proxy != null) {
            ProxyHeader.install(channel, proxy, this::identify, reason -> services.broken(client, reason));
        }
    }

    /** Starts with a stream from another node. */
    void adopt() {
        channel.pipeline().addLast(this);
        if (admit(client)) {
            route(OptionalInt.of(loop.routing().network().nodeId()));
        }
    }

    private boolean admit(InetSocketAddress address) {
        release();
        client = address;
        waitMs = loop.connections().admit(channel, address);
        if (waitMs == ConnectionAdmission.REFUSED) {
            Channels.close(channel);
            return false;
        }
        release = () -> services.closed(address);
        return true;
    }

    private void identify(InetSocketAddress address) {
        if (!admit(address)) {
            return;
        }
        SharedAddress shared = loop.routing().shared().orElse(null);
        if (shared == null) {
            route(OptionalInt.empty());
        } else if (shared.isByName()) {
            schedule(
                    () -> fail("no TLS handshake in time"),
                    services.config().connections().authenticationMs());
            channel.pipeline().addBefore(channel.pipeline().context(this).name(), "sni", new ServerName(shared));
        } else {
            route(shared.nodeOfPort(((InetSocketAddress) channel.localAddress()).getPort()));
        }
    }

    /** Continues in a later task, when the decoders have passed on the bytes that they hold. */
    private void route(OptionalInt target) {
        channel.config().setAutoRead(false);
        schedule(() -> dispatch(target), waitMs);
    }

    private void dispatch(OptionalInt target) {
        RelayNetwork network = loop.routing().network();
        int nodeId = target.orElse(network.nodeId());
        if (!channel.isActive()) {
            return;
        } else if (nodeId == network.nodeId()) {
            serve(target.isPresent());
        } else if (network.isRegistered(nodeId)) {
            release = () -> {}; // the relay releases it
            Relay relay = new Relay(channel, client, nodeId, List.copyOf(early), services.deps(), network);
            early.clear();
            channel.pipeline().remove(this);
            loop.relay(relay);
        } else {
            // Served here, the client would stay at the wrong node once that node has joined.
            absentNode = OptionalInt.of(nodeId);
            if (early.isEmpty()) {
                // A health check of a spare port sends nothing, and is not worth a warning.
                HangUpWatch.noticeHangUp(channel);
                channel.config().setAutoRead(true);
                schedule(
                        () -> Channels.close(channel),
                        services.config().connections().authenticationMs());
            } else {
                turnAway(nodeId);
            }
        }
    }

    private void turnAway(int nodeId) {
        absentNode = OptionalInt.empty();
        services.advise(
                client,
                "it asks for node " + nodeId + ", which is not in the cluster. Use the listener's own port, or a"
                        + " name without a node id, in bootstrap.servers");
        Channels.close(channel);
    }

    private void serve(boolean namesNode) {
        ChannelHandlerContext context = channel.pipeline().context(this);
        SslHandler tls = loop.newTlsHandler(client);
        HangUpWatch.noticeHangUp(channel);
        channel.config().setAutoRead(true);
        List<ByteBuf> bytes = List.copyOf(early);
        early.clear();
        if (tls == null) {
            handOver(context, namesNode);
        } else {
            tls.setHandshakeTimeoutMillis(services.config().connections().authenticationMs());
            channel.pipeline().addBefore(context.name(), "client-tls", tls);
            Future<Channel> unused = tls.handshakeFuture().addListener(handshake -> {
                if (handshake.isSuccess()) {
                    handOver(context, namesNode);
                } else {
                    exceptionCaught(context, handshake.cause());
                }
            });
        }
        // Early bytes exist only on the client's own socket, which has no handler before these.
        bytes.forEach(channel.pipeline()::fireChannelRead);
        if (!bytes.isEmpty()) {
            channel.pipeline().fireChannelReadComplete();
        }
    }

    private void handOver(ChannelHandlerContext context, boolean namesNode) {
        if (!channel.isActive() || loop.connections().isDraining()) {
            Channels.close(channel);
            return;
        }
        release = () -> {}; // the connection releases it
        boolean isShared = loop.routing().shared().isPresent();
        loop.connections()
                .serve(
                        context,
                        client,
                        isShared ? services.with(new WrongNodeWatch(services, loop.refreshes(), namesNode)) : services);
        channel.pipeline().remove(this);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        early.add((ByteBuf) bytes);
        absentNode.ifPresent(this::turnAway);
        if (!channel.isActive() || HangUpWatch.isReset(channel)) {
            Channels.close(channel);
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        if (failure instanceof IOException && !(failure instanceof SSLException)) {
            Channels.close(channel);
        } else {
            fail("TLS handshake failed: " + failure.getClass().getSimpleName() + ": " + TlsContext.describe(failure));
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (timer != null) {
            timer.cancel(false);
        }
        early.forEach(ByteBuf::release);
        early.clear();
        release();
    }

    private void release() {
        release.run();
        release = () -> {};
    }

    private void schedule(Runnable task, long delayMs) {
        if (timer != null) {
            timer.cancel(false);
        }
        timer = channel.eventLoop().schedule(task, delayMs, TimeUnit.MILLISECONDS);
    }

    private void fail(String reason) {
        if (channel.isActive()) {
            services.broken(client, reason);
        }
        Channels.close(channel);
    }

    /** Finds the server name in the first TLS message, and passes that message on unchanged. */
    private final class ServerName extends AbstractSniHandler<OptionalInt> {

        private final SharedAddress shared;

        ServerName(SharedAddress shared) {
            super(MAX_HELLO_BYTES, 0);
            this.shared = shared;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
            super.channelRead(context, bytes);
            if (!context.isRemoved() && actualReadableBytes() > MAX_HELLO_BYTES) {
                fail("the first TLS message is too long");
            }
        }

        @Override
        protected Future<OptionalInt> lookup(ChannelHandlerContext context, @Nullable String name) {
            return context.executor().newSucceededFuture(name == null ? OptionalInt.empty() : shared.nodeOfName(name));
        }

        @Override
        protected void onLookupComplete(
                ChannelHandlerContext context, @Nullable String name, Future<OptionalInt> node) {
            context.pipeline().remove(this);
            route(node.getNow());
        }
    }
}
