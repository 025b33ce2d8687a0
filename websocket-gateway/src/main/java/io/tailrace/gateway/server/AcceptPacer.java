// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Stops accepting connections while too many wait for their event loop. A loop sets up all queued connections before it polls its sockets
 * again, so a mass reconnect would stall the open ones. The others wait in the kernel's backlog.
 *
 * <p>A connection counts until its loop has polled, whatever its client does. So clients that never finish a TLS handshake block nobody.
 * This handler belongs to the event loop of the listening socket.
 */
final class AcceptPacer extends ChannelInboundHandlerAdapter {

    static final int MAX_PENDING = 256;

    private static final String NAME = "acceptPacer";

    private int pending;

    /** Paces the listening socket of a connection, unless that is done. Vert.x offers no other way to that socket. */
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
        listening.fireChannelRead(accepted); // assigns the event loop
        Channel connection = (Channel) accepted;
        if (!connection.isOpen()) {
            return; // the server is stopping, and has no event loop for it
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
