// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.relay;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ProtocolDetectionState;
import io.netty.handler.codec.haproxy.HAProxyCommand;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the PROXY header of a new connection, and then leaves the pipeline. A trusted peer must send a header, and no other
 * peer may. A header that was optional would let clients send their own through a load balancer that sends none.
 */
public final class ProxyHeader extends ChannelInboundHandlerAdapter {

    /** The peers that send a header, and the time that they have for it. */
    public record Rules(Predicate<InetAddress> trusted, long timeoutMs) {

        public boolean trusts(Channel channel) {
            return channel.remoteAddress() instanceof InetSocketAddress peer && trusted.test(peer.getAddress());
        }
    }

    private static final AttributeKey<InetSocketAddress> CLIENT = AttributeKey.valueOf(ProxyHeader.class, "client");

    /** The limit for the extensions of version 2, in which load balancers describe the client's TLS session. */
    private static final int MAX_EXTENSION_BYTES = 8 * 1024;

    private static final String REMEDY =
            "; enable the PROXY protocol on the load balancer, or remove this peer from proxy.protocol.trusted.addresses";

    private final Rules rules;
    private final boolean isTrusted;
    private final Consumer<InetSocketAddress> onHeader;
    private final Consumer<String> onInvalid;
    private @Nullable ScheduledFuture<?> timeout;
    private boolean failed;

    private ProxyHeader(
            Rules rules, boolean isTrusted, Consumer<InetSocketAddress> onHeader, Consumer<String> onInvalid) {
        this.rules = rules;
        this.isTrusted = isTrusted;
        this.onHeader = onHeader;
        this.onInvalid = onInvalid;
    }

    /**
     * Adds the handlers to a connection that has not been read yet.
     *
     * @param onHeader receives the client's address, if the peer is trusted. For a health check that is the peer's own.
     * @param onInvalid receives the reason before the connection is closed
     */
    public static void install(
            Channel channel, Rules rules, Consumer<InetSocketAddress> onHeader, Consumer<String> onInvalid) {
        boolean isTrusted = rules.trusts(channel);
        channel.pipeline().addFirst(new ProxyHeader(rules, isTrusted, onHeader, onInvalid));
        if (isTrusted) {
            channel.pipeline().addFirst(new ProxyPortZero(), new HAProxyMessageDecoder(MAX_EXTENSION_BYTES));
        }
    }

    /** Returns the address from the connection's header, or else that of its socket. */
    public static @Nullable InetSocketAddress client(Channel channel) {
        return channel.hasAttr(CLIENT) ? channel.attr(CLIENT).get() : (InetSocketAddress) channel.remoteAddress();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        if (isTrusted) {
            timeout = context.executor()
                    .schedule(
                            () -> fail(context, "no PROXY header within proxy.protocol.timeout.ms" + REMEDY),
                            rules.timeoutMs(),
                            TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (timeout != null) {
            timeout.cancel(false);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (!failed && message instanceof HAProxyMessage header) {
            InetSocketAddress client = source(header, context.channel());
            header.release();
            context.channel().attr(CLIENT).set(client);
            onHeader.accept(client);
            context.pipeline().remove(this);
        } else if (failed || isTrusted) {
            ReferenceCountUtil.release(message);
            fail(context, "invalid PROXY header" + REMEDY);
        } else if (HAProxyMessageDecoder.detectProtocol((ByteBuf) message).state() == ProtocolDetectionState.DETECTED) {
            // This only improves the log. A header that arrives in pieces fails as an invalid request.
            ReferenceCountUtil.release(message);
            fail(context, "PROXY header from a peer that is not in proxy.protocol.trusted.addresses");
        } else {
            context.fireChannelRead(message);
            context.pipeline().remove(this);
        }
    }

    private static InetSocketAddress source(HAProxyMessage header, Channel channel) {
        InetAddress address = header.command() == HAProxyCommand.LOCAL || header.sourceAddress() == null
                ? null
                : NetUtil.createInetAddressFromIpAddressString(header.sourceAddress());
        return address == null
                ? (InetSocketAddress) channel.remoteAddress()
                : new InetSocketAddress(address, header.sourcePort());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        failed |= failure instanceof IOException; // health checks reset their connections
        fail(context, "invalid PROXY header" + REMEDY);
    }

    private void fail(ChannelHandlerContext context, String reason) {
        if (!failed) {
            onInvalid.accept(reason);
        }
        failed = true;
        ChannelFuture unused = context.close();
    }
}
