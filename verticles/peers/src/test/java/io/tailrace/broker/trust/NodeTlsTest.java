// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.tailrace.broker.tls.TlsContext;
import io.tailrace.broker.tls.TlsEngine;
import io.tailrace.protocol.tls.TlsStores;
import io.tailrace.support.TlsEngines;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** {@link NodeTls#isHangUp} depends on the exceptions and texts of both engines, so real handshakes fail here. */
@ParameterizedClass
@MethodSource("pairs")
final class NodeTlsTest {
    private static final String SECRET = "the secret of this cluster";
    private static final Map<String, NodeTls> NODES = new ConcurrentHashMap<>();

    private final List<EmbeddedChannel> channels = new ArrayList<>();

    @Parameter(0)
    TlsEngine ours;

    @Parameter(1)
    TlsEngine theirs;

    static Stream<Arguments> pairs() {
        return TlsEngines.all().stream()
                .flatMap(one -> TlsEngines.all().stream().map(other -> Arguments.of(one, other)));
    }

    @AfterEach
    void release() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    @Test
    void aClientThatClosesAfterItsHelloHasHungUp() {
        End server = new End(node(ours, SECRET).server());
        End client = new End(node(theirs, SECRET).client());
        client.sendTo(server);

        client.hangUpOn(server);

        assertThat(server.failure()).matches(NodeTls::isHangUp);
    }

    @Test
    void aServerThatClosesBeforeItsHelloHasHungUp() {
        End client = new End(node(ours, SECRET).client());

        new End(node(theirs, SECRET).server()).hangUpOn(client);

        assertThat(client.failure()).matches(NodeTls::isHangUp);
    }

    @Test
    void aRejectedCertificateIsNoHangUpAtEitherEnd() {
        End server = new End(node(ours, SECRET).server());
        End client = new End(node(theirs, "the secret of another cluster").client());

        client.sendTo(server);
        server.sendTo(client);
        client.hangUpOn(server);

        assertThat(List.of(client.failure(), server.failure())).noneMatch(NodeTls::isHangUp);
    }

    private static NodeTls node(TlsEngine engine, String secret) {
        return NODES.computeIfAbsent(
                engine + secret,
                any -> NodeTls.of(secret, Optional.empty(), NodeTls.Mode.REQUIRED, engine, TlsStores.of(Map.of())));
    }

    private final class End {
        private final SslHandler handler;
        private final EmbeddedChannel channel;

        End(TlsContext context) {
            handler = context.newHandler(ByteBufAllocator.DEFAULT);
            handler.setHandshakeTimeoutMillis(0);
            channel = new EmbeddedChannel(handler, new ChannelInboundHandlerAdapter() {
                @Override
                public void exceptionCaught(ChannelHandlerContext context, Throwable alsoInTheFuture) {}
            });
            channels.add(channel);
        }

        void sendTo(End peer) {
            while (peer.channel.isOpen() && !channel.outboundMessages().isEmpty()) {
                peer.channel.writeInbound(channel.outboundMessages().remove());
            }
        }

        /** Closes this end. The peer gets its last alerts, and then the end of the connection. */
        void hangUpOn(End peer) {
            ChannelFuture unused = channel.close();
            sendTo(peer);
            peer.channel.pipeline().fireChannelInactive();
        }

        Throwable failure() {
            assertThat(handler.handshakeFuture().cause()).isNotNull();
            return handler.handshakeFuture().cause();
        }
    }
}
