// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.tls.TlsContext;
import io.tailrace.broker.trust.NodeTls;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.NetSocket;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connecting side of the handshake between two nodes ({@link PeerFrames}). One event loop uses it. */
final class OutboundHandshake {

    /** The state of the handshake after a frame. */
    enum State {
        IN_PROGRESS,
        /** Both sides are authenticated. */
        DONE,
        /** The peer does not speak this protocol. */
        INVALID,
        WRONG_SECRET
    }

    private static final Logger LOG = LoggerFactory.getLogger(OutboundHandshake.class);

    private final PeerSecret secret;
    private final NodeTls tls;
    private final NetSocket socket;
    private final byte[] nonce;
    private byte @Nullable [] serverNonce;
    private boolean asksForTls;

    OutboundHandshake(PeerSecret secret, NodeTls tls, NetSocket socket) {
        this.secret = secret;
        this.tls = tls;
        this.socket = socket;
        this.nonce = secret.nonce();
    }

    /** Handles the peer's next frame, and sends the response if it needs one. */
    State take(Buffer frame) {
        byte[] theirs = serverNonce;
        if (theirs == null) {
            return greeted(frame);
        }
        if (asksForTls) {
            asksForTls = false;
            return frame.equals(PeerFrames.ENCRYPT) ? encrypt(theirs) : State.INVALID;
        }
        return secret.accepts(frame.getBytes(), it -> it.proofOfServer(theirs, nonce))
                ? State.DONE
                : State.WRONG_SECRET;
    }

    /** Returns what can explain that the handshake has ended early, or empty if the peer has not greeted as a node. */
    Optional<String> mismatch() {
        byte[] theirs = serverNonce;
        if (theirs == null) {
            return Optional.empty();
        }
        if (secret.speaksTls(theirs)) {
            return Optional.of("does not accept this node's cluster.secret, or "
                    + (tls.isOn() ? "one of the two does not trust the other's certificate" : "requires TLS"));
        }
        return Optional.of("has another cluster.secret" + (tls.isRequired() ? ", or cluster.tls=off" : ""));
    }

    private State greeted(Buffer frame) {
        int magic = PeerFrames.MAGIC.length();
        if (frame.length() != magic + PeerSecret.NONCE_BYTES
                || !frame.getBuffer(0, magic).equals(PeerFrames.MAGIC)) {
            return State.INVALID;
        }
        byte[] theirs = frame.getBytes(magic, frame.length());
        serverNonce = theirs;
        if (tls.isOn() && secret.speaksTls(theirs)) {
            asksForTls = true;
            PeerVerticle.send(socket, PeerFrames.ENCRYPT);
        } else if (tls.isRequired()) {
            LOG.atLevel(tls.refusalLevel())
                    .log("{} does not encrypt, or does not know the cluster's secret", socket.remoteAddress());
            PeerVerticle.close(socket);
        } else {
            prove(theirs);
        }
        return State.IN_PROGRESS;
    }

    private State encrypt(byte[] theirs) {
        // The settings are those of NodeTls, which PeerVerticle has given to the client.
        ClientSSLOptions options = new ClientSSLOptions().setHostnameVerificationAlgorithm("");
        socket.upgradeToSsl(options).onSuccess(encrypted -> prove(theirs)).onFailure(failure -> {
            if (!NodeTls.isHangUp(failure)) {
                LOG.atLevel(tls.refusalLevel())
                        .log(
                                "{} does not prove that it is a node: {}",
                                socket.remoteAddress(),
                                TlsContext.describe(failure));
            }
            PeerVerticle.close(socket);
        });
        return State.IN_PROGRESS;
    }

    private void prove(byte[] theirs) {
        PeerVerticle.send(socket, Buffer.buffer(nonce), Buffer.buffer(secret.proofOfClient(theirs, nonce)));
    }
}
