// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.tailrace.gateway.memory.ConnectionMemory;
import io.tailrace.gateway.memory.GatewayMemory;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.spi.tls.SslContextFactory;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * The JVM's TLS engine for an HTTP port, extended to respond to clients that send plain HTTP. These are recognized by
 * their first byte, a letter, which never starts a TLS record. All other input passes unchanged.
 */
final class HttpsEngine extends JdkSSLEngineOptions {

    @Override
    public SslContextFactory sslContextFactory() {
        return new Factory(super.sslContextFactory());
    }

    /**
     * Wraps Vert.x's factory. Each setter is overridden to return this wrapper, because the real setters return the
     * unwrapped factory.
     */
    private record Factory(SslContextFactory real) implements SslContextFactory {

        @Override
        public SslContextFactory useAlpn(boolean useAlpn) {
            real.useAlpn(useAlpn);
            return this;
        }

        @Override
        public SslContextFactory forServer(ClientAuth clientAuth) {
            real.forServer(clientAuth);
            return this;
        }

        @Override
        public SslContextFactory enabledProtocols(Set<String> protocols) {
            real.enabledProtocols(protocols);
            return this;
        }

        @Override
        public SslContextFactory keyMananagerFactory(KeyManagerFactory keys) {
            real.keyMananagerFactory(keys);
            return this;
        }

        @Override
        public SslContextFactory trustManagerFactory(TrustManagerFactory trusted) {
            real.trustManagerFactory(trusted);
            return this;
        }

        @Override
        public SslContextFactory enabledCipherSuites(Set<String> suites) {
            real.enabledCipherSuites(suites);
            return this;
        }

        @Override
        public SslContextFactory applicationProtocols(List<String> protocols) {
            real.applicationProtocols(protocols);
            return this;
        }

        @Override
        public SslContext create() throws SSLException {
            return new Contexts(real.create());
        }
    }

    /** An SSL context whose handlers check the first byte for plain HTTP. */
    private static final class Contexts extends SslContext {

        private final SslContext real;

        Contexts(SslContext real) {
            this.real = real;
        }

        @Override
        public boolean isClient() {
            return real.isClient();
        }

        @Override
        public List<String> cipherSuites() {
            return real.cipherSuites();
        }

        @Override
        @SuppressWarnings("deprecation") // Netty deprecates this type, but subclasses must still implement the method.
        public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
            return real.applicationProtocolNegotiator();
        }

        @Override
        public SSLEngine newEngine(ByteBufAllocator allocator) {
            return real.newEngine(allocator);
        }

        @Override
        public SSLEngine newEngine(ByteBufAllocator allocator, String peerHost, int peerPort) {
            return real.newEngine(allocator, peerHost, peerPort);
        }

        @Override
        public SSLSessionContext sessionContext() {
            return real.sessionContext();
        }

        @Override
        protected SslHandler newHandler(ByteBufAllocator allocator, boolean startTls, Executor tasks) {
            return new Handler(newEngine(allocator), startTls);
        }

        @Override
        protected SslHandler newHandler(
                ByteBufAllocator allocator, String peerHost, int peerPort, boolean startTls, Executor tasks) {
            return new Handler(newEngine(allocator, peerHost, peerPort), startTls);
        }
    }

    /**
     * The TLS handler of one connection. If the first byte is a letter, it sends a plain HTTP response instead of
     * starting TLS.
     */
    private static final class Handler extends SslHandler {

        private final HandshakeSteps steps;
        private boolean isTls;

        Handler(SSLEngine engine, boolean startTls) {
            this(engine, startTls, new HandshakeSteps());
        }

        private Handler(SSLEngine engine, boolean startTls, HandshakeSteps steps) {
            super(engine, startTls, steps);
            this.steps = steps;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext channel) throws Exception {
            steps.channel = channel.channel();
            AcceptPacer.install(channel.channel(), AcceptPacer.MAX_PENDING_WITH_TLS);
            super.handlerAdded(channel);
            // Vert.x reports a connection only after its handshake, which takes memory too.
            ConnectionMemory.admit(GatewayMemory.ofThisProcess(), channel.channel());
        }

        @Override
        protected void decode(ChannelHandlerContext channel, ByteBuf in, List<Object> out) throws SSLException {
            if (!isTls && in.isReadable()) {
                if (Character.isLetter(in.getByte(in.readerIndex()))) {
                    PlainHttp.answer(channel, in);
                    return;
                }
                isTls = true;
            }
            super.decode(channel, in, out);
        }
    }

    /** Passes the expensive steps of one connection's handshake to the {@link TlsHandshakeQueue} of its event loop. */
    private static final class HandshakeSteps implements Executor {

        /** The connection; null until its handler is in the pipeline, which is before the first step. */
        private @Nullable Channel channel;

        private boolean hasBegun;

        @Override
        public void execute(Runnable step) {
            Channel connection = Objects.requireNonNull(channel);
            Runnable ifStillOpen = () -> {
                if (connection.isActive()) {
                    step.run();
                }
            };
            TlsHandshakeQueue.of(connection.eventLoop()).addStep(ifStillOpen, !hasBegun);
            hasBegun = true;
        }
    }
}
