// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/** Runs a TLS handshake in memory, to find unusable settings before a peer does. It blocks. */
public final class TrialHandshake {

    private static final int MAX_STEPS = 100;

    private TrialHandshake() {}

    /** Returns why a client that trusts any certificate cannot connect to a port with these settings. */
    public static Optional<String> failure(TlsSettings port) {
        // The node has no client's certificate to present.
        TlsSettings open = new TlsSettings(
                port.engine(),
                port.keys(),
                Optional.empty(),
                ClientAuth.NONE,
                port.verifiesForeignKeys(),
                port.protocols(),
                port.cipherSuites());
        try {
            SSLContext clients = SSLContext.getInstance("TLS");
            clients.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
            SSLEngine client = clients.createSSLEngine();
            client.setUseClientMode(true);
            client.setEnabledProtocols(client.getSupportedProtocols());
            client.setEnabledCipherSuites(client.getSupportedCipherSuites());
            play(
                    client,
                    EngineContext.create(TlsContext.Role.SERVER, open).netty().newEngine(ByteBufAllocator.DEFAULT));
            return Optional.empty();
        } catch (SSLException | GeneralSecurityException | RuntimeException e) {
            return Optional.of("a trial handshake fails: " + TlsContext.describe(e));
        }
    }

    /** Runs the handshake, and releases the engines. */
    public static void play(SSLEngine client, SSLEngine server) throws SSLException {
        int bytes = 2 * client.getSession().getPacketBufferSize();
        ByteBuffer toServer = ByteBuffer.allocate(bytes);
        ByteBuffer toClient = ByteBuffer.allocate(bytes);
        try {
            client.beginHandshake();
            server.beginHandshake();
            for (int step = 0; step < MAX_STEPS; step++) {
                act(client, toClient, toServer);
                act(server, toServer, toClient);
                if (isDone(client) && isDone(server)) {
                    return;
                }
            }
            throw new SSLException("the handshake does not finish");
        } finally {
            ReferenceCountUtil.release(client);
            ReferenceCountUtil.release(server);
        }
    }

    private static boolean isDone(SSLEngine engine) {
        return engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING && !engine.isOutboundDone();
    }

    private static void act(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        switch (engine.getHandshakeStatus()) {
            case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
            case NEED_TASK -> engine.getDelegatedTask().run();
            case NEED_UNWRAP, NEED_UNWRAP_AGAIN, NOT_HANDSHAKING, FINISHED -> {
                in.flip();
                engine.unwrap(in, ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()));
                in.compact();
            }
        }
    }
}
