// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Stops accepting connections while too many accepted ones still wait to be set up by their event loop. An event loop
 * sets up all queued connections before it polls its sockets again, so a mass reconnect would stall the connections
 * that are already open. While accepting is stopped, new connections wait in the kernel's backlog.
 *
 * <p>A connection counts as pending only until its event loop has polled once, regardless of what the client does. So
 * clients that never finish their TLS handshake do not block others. This handler runs on the event loop of the
 * listening socket.
 */
final class AcceptPacer extends ChannelInboundHandlerAdapter {

    static final int MAX_PENDING = 256;

    private static final String NAME = "acceptPacer";

    private int pending;

    /**
     * Adds a pacer to the listening socket that accepted this connection, unless it already has one. Vert.x exposes the
     * listening socket only as the parent of a connection.
     */
    static void install(Channel connection) {
        Channel listening = connection.parent();
        if (listening != null && listening.pipeline().get(NAME) == null) {
            listening.eventLoop().execute(() -> {
                if (listening.pipeline().get(NAME) == null) {
                    listening.pipeline().addFirst(NAME, new AcceptPacer());
                }
            });
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext listening, Object accepted) {
        listening.fireChannelRead(accepted); // This registers the new connection with an event loop.
        Channel connection = (Channel) accepted;
        if (!connection.isOpen()) {
            return; // The server is stopping, so no event loop has taken the connection.
        }
        ScheduledFuture<?> unused = connection
                .eventLoop()
                .schedule(() -> listening.executor().execute(() -> settled(listening)), 0, TimeUnit.NANOSECONDS);
        if (++pending >= MAX_PENDING) {
            listening.channel().config().setAutoRead(false);
        }
    }

    private void settled(ChannelHandlerContext listening) {
        if (--pending == MAX_PENDING / 2 && listening.channel().isOpen()) {
            listening.channel().config().setAutoRead(true);
        }
    }
}
