// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.tls.TlsContext;
import io.tailrace.broker.trust.NodeTls;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.ServerSSLOptions;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The accepting side of the handshake on the cluster port ({@link PeerFrames}). The peer must authenticate before any of its
 * messages is read. A peer that fails is logged once and disconnected. One event loop uses it.
 */
final class InboundHandshake {

    private static final Logger LOG = LoggerFactory.getLogger(InboundHandshake.class);

    private final Vertx vertx;
    private final PeerSecret secret;
    private final NodeTls tls;
    private final NetSocket socket;
    private final Consumer<Buffer> requests;
    private final PeerFrames frames;
    private final byte[] nonce;
    private final long handshake;
    private boolean proved;
    private boolean refused;

    private InboundHandshake(
            Vertx vertx,
            PeerSecret secret,
            NodeTls tls,
            NetSocket socket,
            Consumer<Buffer> requests,
            Runnable onCallerLeft) {
        this.vertx = vertx;
        this.secret = secret;
        this.tls = tls;
        this.socket = socket;
        this.requests = requests;
        this.nonce = tls.isOn() ? secret.nonceOfTls() : secret.nonce();
        this.frames = new PeerFrames(this::take, () -> refuse("it does not use the protocol between nodes"));
        this.handshake = vertx.setTimer(NodeTls.HANDSHAKE_TIMEOUT_MS, late -> refuse("its handshake timed out"));
        socket.handler(frames);
        socket.exceptionHandler(failure -> PeerVerticle.close(socket));
        socket.closeHandler(any -> {
            vertx.cancelTimer(handshake);
            if (proved) {
                onCallerLeft.run();
            }
        });
    }

    /**
     * @param requests receives each frame after authentication
     * @param onLeft called when an authenticated connection has closed
     */
    static void greet(
            Vertx vertx, PeerSecret secret, NodeTls tls, NetSocket socket, Consumer<Buffer> requests, Runnable onLeft) {
        InboundHandshake caller = new InboundHandshake(vertx, secret, tls, socket, requests, onLeft);
        PeerVerticle.send(socket, PeerFrames.MAGIC, Buffer.buffer(caller.nonce));
    }

    private void take(Buffer frame) {
        if (proved) {
            requests.accept(frame);
        } else if (tls.isOn() && !socket.isSsl() && frame.equals(PeerFrames.ENCRYPT)) {
            // The settings are those of NodeTls, which PeerVerticle has given to the server.
            socket.upgradeToSsl(new ServerSSLOptions(), PeerFrames.framed(PeerFrames.ENCRYPT))
                    .onFailure(failure -> {
                        if (NodeTls.isHangUp(failure)) {
                            PeerVerticle.close(socket);
                        } else {
                            refuse("it does not prove that it is a node: " + TlsContext.describe(failure));
                        }
                    });
        } else if (tls.isRequired() && !socket.isSsl()) {
            refuse("it does not encrypt, and cluster.tls is required");
        } else {
            check(frame);
        }
    }

    private void check(Buffer frame) {
        vertx.cancelTimer(handshake);
        byte[] clientNonce = frame.getBytes(0, Math.min(frame.length(), PeerSecret.NONCE_BYTES));
        byte[] proof = frame.getBytes(clientNonce.length, frame.length());
        if (!secret.accepts(proof, it -> it.proofOfClient(nonce, clientNonce))) {
            refuse("it does not know the cluster's secret");
            return;
        }
        proved = true;
        frames.trusted();
        PeerVerticle.send(socket, Buffer.buffer(secret.proofOfServer(nonce, clientNonce)));
    }

    private void refuse(String why) {
        if (!refused) {
            refused = true;
            LOG.atLevel(tls.refusalLevel()).log("refused {}: {}", socket.remoteAddress(), why);
        }
        PeerVerticle.close(socket);
    }
}
