// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.trust.NodeTls;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connecting side of the handshake between two nodes ({@link PeerFrames}). One event loop uses it. */
final class OutboundHandshake {

    /** Where the handshake is after a frame. */
    enum State {
        GOES_ON,
        /** Each side has proved itself. */
        DONE,
        /** This is no node. */
        NONSENSE,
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

    /** Takes the next frame of the side that was dialled, and answers it if there is something to answer. */
    State take(Buffer frame) {
        byte[] theirs = serverNonce;
        if (theirs == null) {
            return greeted(frame);
        }
        if (asksForTls) {
            asksForTls = false;
            return frame.equals(PeerFrames.ENCRYPT) ? encrypt(theirs) : State.NONSENSE;
        }
        return PeerSecret.same(secret.proofOfServer(theirs, nonce), frame.getBytes()) ? State.DONE : State.WRONG_SECRET;
    }

    private State greeted(Buffer frame) {
        int magic = PeerFrames.MAGIC.length();
        if (frame.length() != magic + PeerSecret.NONCE_BYTES
                || !frame.getBuffer(0, magic).equals(PeerFrames.MAGIC)) {
            return State.NONSENSE;
        }
        byte[] theirs = frame.getBytes(magic, frame.length());
        serverNonce = theirs;
        if (tls.isOn() && secret.speaksTls(theirs)) {
            asksForTls = true;
            PeerVerticle.send(socket, PeerFrames.ENCRYPT);
        } else if (tls.isRequired()) {
            LOG.warn("{} does not encrypt, or does not know the cluster's secret", socket.remoteAddress());
            PeerVerticle.close(socket);
        } else {
            prove(theirs);
        }
        return State.GOES_ON;
    }

    private State encrypt(byte[] theirs) {
        socket.upgradeToSsl(tls.client()).onSuccess(encrypted -> prove(theirs)).onFailure(failure -> {
            if (!NodeTls.isHangUp(failure)) {
                LOG.warn("{} does not prove that it is a node: {}", socket.remoteAddress(), failure.getMessage());
            }
            PeerVerticle.close(socket);
        });
        return State.GOES_ON;
    }

    private void prove(byte[] theirs) {
        PeerVerticle.send(socket, Buffer.buffer(nonce), Buffer.buffer(secret.proofOfClient(theirs, nonce)));
    }
}
