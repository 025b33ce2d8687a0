// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.instance.impl.DefaultNodeExtension;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.instance.impl.NodeExtension;
import com.hazelcast.internal.networking.Channel;
import com.hazelcast.internal.networking.ChannelInitializer;
import com.hazelcast.internal.networking.HandlerStatus;
import com.hazelcast.internal.networking.InboundHandler;
import com.hazelcast.internal.networking.OutboundHandler;
import com.hazelcast.internal.server.ServerContext;
import io.tailrace.broker.tls.TlsContext;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.broker.trust.OlderNodes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Puts a {@link MemberTlsTunnel} between the socket and Hazelcast's own protocol, so that only bytes from nodes reach Hazelcast. */
final class EncryptedMembers extends MemberContext {

    private static final Logger LOG = LoggerFactory.getLogger(EncryptedMembers.class);

    /** Holds one TLS record, with room to spare. */
    private static final int BUFFER_BYTES = 32 * 1024;

    private final NodeTls tls;
    private final OlderNodes older;

    EncryptedMembers(NodeTls tls, OlderNodes older) {
        this.tls = tls;
        this.older = older;
    }

    @Override
    public NodeExtension createNodeExtension(Node node) {
        return new DefaultNodeExtension(node) {
            @Override
            public Function<EndpointQualifier, ChannelInitializer> createChannelInitializerFn(ServerContext context) {
                Function<EndpointQualifier, ChannelInitializer> plain = super.createChannelInitializerFn(context);
                return endpoint -> channel -> initialize(channel, plain.apply(endpoint));
            }
        };
    }

    /** Sets up a new channel. For an outgoing one it may block, on the thread that has just connected it. */
    private void initialize(Channel channel, ChannelInitializer hazelcast) throws Exception {
        MemberTlsTunnel tunnel = channel.isClientMode()
                ? MemberTlsTunnel.dialled(
                        tls, channel.remoteSocketAddress() instanceof InetSocketAddress to && older.isOlder(to))
                : MemberTlsTunnel.accepted(tls);
        channel.addCloseListener(closed -> tunnel.close());
        if (!channel.isClientMode()) {
            CompletableFuture.delayedExecutor(NodeTls.HANDSHAKE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    .execute(() -> refuseUnlessProved(channel, tunnel));
        }
        channel.inboundPipeline().addLast(new Reading(tunnel));
        hazelcast.initChannel(channel);
        channel.outboundPipeline().addLast(new Writing(tunnel));
    }

    private final class Reading extends InboundHandler<ByteBuffer, ByteBuffer> {

        private final MemberTlsTunnel tunnel;
        private boolean asked;

        Reading(MemberTlsTunnel tunnel) {
            this.tunnel = tunnel;
        }

        @Override
        public void handlerAdded() {
            initSrcBuffer(BUFFER_BYTES);
        }

        @Override
        public HandlerStatus onRead() throws IOException {
            src.flip();
            try {
                HandlerStatus status = tunnel.read(src, dst);
                if (tunnel.isHeld()) {
                    ask();
                    return HandlerStatus.BLOCKED;
                }
                if (tunnel.hasToWrite()) {
                    channel.outboundPipeline().wakeup();
                }
                return status;
            } catch (SSLException stranger) {
                refuse(channel, stranger);
                throw stranger;
            } finally {
                src.compact();
            }
        }

        private void ask() {
            if (asked) {
                return;
            }
            asked = true;
            older.isOneThere(isThere -> {
                if (isThere) {
                    tunnel.letIn();
                    channel.inboundPipeline().wakeup();
                    channel.outboundPipeline().wakeup();
                } else {
                    refuse(channel, "it does not encrypt");
                    close(channel);
                }
            });
        }
    }

    private void refuseUnlessProved(Channel channel, MemberTlsTunnel tunnel) {
        if (!channel.isClosed() && !tunnel.isProved()) {
            refuse(channel, "it does not prove in time that it is a node");
            close(channel);
        }
    }

    private void refuse(Channel channel, SSLException failure) {
        if (!NodeTls.isHangUp(failure)) {
            refuse(channel, "it does not prove that it is a node: " + TlsContext.describe(failure));
        }
    }

    private void refuse(Channel channel, String why) {
        LOG.atLevel(tls.refusalLevel())
                .log("refused {} at the membership port: {}", channel.remoteSocketAddress(), why);
    }

    private static void close(Channel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            LOG.debug("closing {}", channel.remoteSocketAddress(), e);
        }
    }

    private final class Writing extends OutboundHandler<ByteBuffer, ByteBuffer> {

        private final MemberTlsTunnel tunnel;

        Writing(MemberTlsTunnel tunnel) {
            this.tunnel = tunnel;
        }

        @Override
        public void handlerAdded() {
            initDstBuffer(BUFFER_BYTES);
        }

        @Override
        public HandlerStatus onWrite() throws IOException {
            dst.compact();
            try {
                HandlerStatus status = tunnel.write(src, dst);
                if (tunnel.hasToRead()) {
                    channel.inboundPipeline().wakeup();
                }
                return status;
            } catch (SSLException stranger) {
                refuse(channel, stranger);
                throw stranger;
            } finally {
                dst.flip();
            }
        }
    }
}
