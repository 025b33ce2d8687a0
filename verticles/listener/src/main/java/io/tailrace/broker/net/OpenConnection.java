// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.stream.ChunkedWriteHandler;
import io.tailrace.protocol.time.SteadyClock;
import java.net.InetSocketAddress;

/** The parts of a {@link ClientConnection} that exist once it has a channel. */
record OpenConnection(
        ChannelHandlerContext channel,
        ConnectionState state,
        FrameIntake intake,
        ResponseEncoder encoder,
        ResponseOutlet outlet,
        ConnectionClock clock,
        HangUpWatch hangUp) {

    /** @param onDrained run when records have been written */
    static OpenConnection of(
            ChannelHandlerContext channel, ConnectionServices services, InetSocketAddress remote, Runnable onDrained) {
        SslHandler ssl = channel.pipeline().get(SslHandler.class);
        boolean isBare = ssl == null && channel.pipeline().get(WebSocketBytes.class) == null;
        FrameIntake intake =
                new FrameIntake(FrameAssembler.POOL, services.deps().memory().frames());
        if (isBare) {
            FrameReads.guide(channel.channel(), intake::target);
        } else if (ssl != null) {
            channel.pipeline().addBefore(channel.name(), "chunks", new ChunkedWriteHandler());
        }
        // The TLS of a relayed plaintext client is that of the relaying node, whose certificate must not become a
        // principal.
        boolean isNodeTls = channel.channel().hasAttr(Channels.ADOPTED)
                && services.config().tls().isEmpty();
        ConnectionAuthenticator authenticator = services.deps()
                .authenticators()
                .open(remote, ssl == null || isNodeTls ? null : ssl.engine().getSession());
        InetSocketAddress dialled = (InetSocketAddress) channel.channel().localAddress();
        return new OpenConnection(
                channel,
                new ConnectionState(authenticator, remote, dialled),
                intake,
                new ResponseEncoder(
                        channel.alloc(),
                        ssl == null ? FileParts.sendfile() : FileParts.chunked(),
                        services.deps().memory().responses()),
                new ResponseOutlet(
                        channel,
                        services.config().requests().queuedResponseBytes(),
                        services.deps().memory().responses(),
                        isBare,
                        onDrained),
                new ConnectionClock(services.config().connections(), SteadyClock.nowMs()),
                new HangUpWatch(channel.channel()));
    }

    ConnectionClock.Observed observe(boolean isReading, boolean hasRequestsInFlight) {
        return new ConnectionClock.Observed(
                state.authenticated(),
                intake.isPartial() && isReading,
                intake.frameCount(),
                intake.partialBytes(),
                hasRequestsInFlight,
                outlet.pendingBytes());
    }
}
