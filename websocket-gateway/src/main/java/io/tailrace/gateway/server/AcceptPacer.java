// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * Stops accepting connections while one event loop has too many that it has not set up yet. An event loop
 * sets up all queued connections before it polls its sockets again, so a mass reconnect would stall the connections
 * that are already open. While accepting is stopped, new connections wait in the kernel's backlog.
 *
 * <p>A connection counts as pending only until its event loop has polled once and has worked off the TLS handshakes that
 * were queued by then, regardless of what the client does. So clients that never finish their TLS handshake do not block
 * others. This handler runs on the event loop of the listening socket.
 */
final class AcceptPacer extends ChannelInboundHandlerAdapter {

    /** The limit for each event loop. Connections go to the loops in turn, so the total grows with their number. */
    static final int MAX_PENDING = 128;

    /** The limit for a port with TLS. It is lower, so that the queued handshakes finish before their timeout even on a busy node. */
    static final int MAX_PENDING_WITH_TLS = 16;

    private static final String NAME = "acceptPacer";

    private final int maxPending;
    private final Map<EventLoop, Integer> pending = new HashMap<>();

    /** The loops that have reached the limit, and are not yet back at half of it. */
    private final Set<EventLoop> full = new HashSet<>();

    AcceptPacer(int maxPending) {
        this.maxPending = maxPending;
    }

    /**
     * Adds a pacer to the listening socket that accepted this connection, unless it already has one. Vert.x exposes the
     * listening socket only as the parent of a connection.
     */
    static void install(Channel connection, int maxPending) {
        Channel listening = connection.parent();
        if (listening != null && listening.pipeline().get(NAME) == null) {
            listening.eventLoop().execute(() -> {
                if (listening.pipeline().get(NAME) == null) {
                    listening.pipeline().addFirst(NAME, new AcceptPacer(maxPending));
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
        EventLoop loop = connection.eventLoop();
        Runnable settle = () -> listening.executor().execute(() -> settled(listening, loop));
        ScheduledFuture<?> unused =
                loop.schedule(() -> TlsHandshakeQueue.of(loop).afterQueuedSteps(settle), 0, TimeUnit.NANOSECONDS);
        if (pending.merge(loop, 1, Integer::sum) >= maxPending) {
            full.add(loop);
            listening.channel().config().setAutoRead(false);
        }
    }

    private void settled(ChannelHandlerContext listening, EventLoop loop) {
        if (pending.merge(loop, -1, Integer::sum) <= maxPending / 2
                && full.remove(loop)
                && full.isEmpty()
                && listening.channel().isOpen()) {
            listening.channel().config().setAutoRead(true);
        }
    }
}
