// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Stops accepting connections while too many accepted ones wait for their event loop. They would fill the heap while
 * the loops are busy, but cost nothing in the kernel's backlog ({@code socket.listen.backlog.size}).
 *
 * <p>This handler sits in the pipeline of a listening socket. Thread-safe.
 */
@Sharable
final class AcceptGate extends ChannelInboundHandlerAdapter {

    /** The maximum number of accepted connections that wait for an event loop. */
    static final int MAX_PENDING = 64;

    private static final String NAME = "accept-gate";
    private static final AttributeKey<AcceptGate> PENDING = AttributeKey.valueOf(AcceptGate.class, "pending");

    private final Channel listening;
    private final AtomicInteger pending = new AtomicInteger();

    private AcceptGate(Channel listening) {
        this.listening = listening;
    }

    /** Reports that the event loop of {@code connection} has handled it. The first call installs the gate. */
    static void handled(Channel connection) {
        if (!settle(connection) && connection.parent() != null) {
            install(connection.parent());
        }
    }

    private static boolean settle(Channel connection) {
        AcceptGate gate = connection.attr(PENDING).getAndSet(null);
        if (gate != null) {
            gate.settled();
        }
        return gate != null;
    }

    private static void install(Channel listening) {
        listening.eventLoop().execute(() -> {
            if (listening.pipeline().get(NAME) == null) {
                listening.pipeline().addFirst(NAME, new AcceptGate(listening));
            }
        });
    }

    /** Closes the listening socket that accepted {@code connection}. Existing connections stay open, and so does the cluster port. */
    static void shut(Channel connection) {
        if (connection.parent() != null && !connection.hasAttr(Channels.ADOPTED)) {
            ChannelFuture unused = connection.parent().close();
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext channel, Object accepted) {
        Channel connection = (Channel) accepted;
        connection.attr(PENDING).set(this);
        connection.closeFuture().addListener(closed -> settle(connection));
        if (pending.incrementAndGet() >= MAX_PENDING) {
            listening.config().setAutoRead(false);
        }
        channel.fireChannelRead(accepted);
    }

    private void settled() {
        if (pending.decrementAndGet() == MAX_PENDING / 2) {
            listening.eventLoop().execute(() -> {
                if (listening.isOpen()) {
                    listening.config().setAutoRead(true);
                }
            });
        }
    }
}
