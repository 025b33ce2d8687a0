// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.trust;

import io.netty.util.ReferenceCountUtil;
import io.tailrace.broker.tls.TlsContext;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/**
 * Runs a TLS handshake of the node with itself. The first handshake takes many times as long as later ones, and other nodes
 * would time out. It also shows at once if the node cannot do the handshake.
 */
final class TlsWarmUp {

    private static final int MAX_STEPS = 100;

    private TlsWarmUp() {}

    /** Runs the handshake, and releases the engines. */
    static void play(SSLEngine client, SSLEngine server) {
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
            throw new IllegalStateException("this node does not finish a TLS handshake");
        } catch (SSLException e) {
            throw new IllegalStateException(
                    "this node does not believe its own certificate, or cannot encrypt: " + TlsContext.describe(e), e);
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
