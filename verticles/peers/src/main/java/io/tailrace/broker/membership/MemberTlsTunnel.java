// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.internal.networking.HandlerStatus;
import io.tailrace.broker.trust.NodeTls;
import io.tailrace.broker.trust.OlderNodes;
import java.io.EOFException;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts one connection between two Hazelcast members with TLS, unless one of them cannot. Hazelcast reads and writes on two
 * threads, so methods lock this object.
 *
 * <p>The first byte of an incoming connection shows whether it uses TLS. A peer that is not a node gets no further than that byte
 * or the TLS handshake.
 */
final class MemberTlsTunnel {

    /** The first byte of a TLS handshake. */
    private static final byte TLS_HANDSHAKE = 22;

    private enum Speech {
        /** Nothing has come yet. */
        UNKNOWN,
        TLS,
        PLAIN,
        /** It has asked whether this node encrypts, and hangs up when it has its answer. */
        QUESTION,
        /** It speaks plain, and whether it may is not known yet. */
        HELD
    }

    private final NodeTls tls;
    private Speech speech;
    private @Nullable SSLEngine engine;
    private boolean writesLater;
    private boolean readsLater;
    private final ByteBuffer answer = ByteBuffer.wrap(OlderNodes.QUESTION);

    /** Decrypted, and not taken yet; to be read from. */
    private ByteBuffer decrypted = ByteBuffer.allocate(0);

    private MemberTlsTunnel(NodeTls tls, Speech speech) {
        this.tls = tls;
        this.speech = speech;
    }

    /** One that this node has made. */
    static MemberTlsTunnel dialled(NodeTls tls, boolean isPlain) {
        MemberTlsTunnel line = new MemberTlsTunnel(tls, isPlain ? Speech.PLAIN : Speech.UNKNOWN);
        if (!isPlain) {
            line.encrypt(true);
        }
        return line;
    }

    /** The tunnel for an incoming connection. */
    static MemberTlsTunnel accepted(NodeTls tls) {
        return new MemberTlsTunnel(tls, Speech.UNKNOWN);
    }

    private void encrypt(boolean dials) {
        SSLEngine made = tls.engine(dials);
        engine = made;
        speech = Speech.TLS;
        decrypted = ByteBuffer.allocate(made.getSession().getApplicationBufferSize())
                .flip();
    }

    /** Whether a peer without TLS waits to be admitted. */
    synchronized boolean isHeld() {
        return speech == Speech.HELD;
    }

    /** Whether the other side is a node, or is let in as one. */
    synchronized boolean isProved() {
        return speech == Speech.PLAIN
                || speech == Speech.TLS && !opened().getSession().getProtocol().equals("NONE");
    }

    synchronized void letIn() {
        speech = Speech.PLAIN;
    }

    /**
     * Takes what the socket has brought.
     *
     * @param in to be read from
     * @param out to be written to
     * @return DIRTY if there is more for {@code out} than it has room
     */
    synchronized HandlerStatus read(ByteBuffer in, ByteBuffer out) throws SSLException, EOFException {
        if (speech == Speech.UNKNOWN && in.hasRemaining()) {
            byte first = in.get(in.position());
            if (first == TLS_HANDSHAKE) {
                encrypt(false);
            } else {
                speech = first == OlderNodes.QUESTION[0] ? Speech.QUESTION : Speech.HELD;
            }
        }
        return switch (speech) {
            case UNKNOWN, HELD -> HandlerStatus.CLEAN;
            case QUESTION -> {
                in.position(in.limit());
                yield HandlerStatus.CLEAN;
            }
            case PLAIN -> {
                move(in, out);
                yield in.hasRemaining() ? HandlerStatus.DIRTY : HandlerStatus.CLEAN;
            }
            case TLS -> decrypt(in, out);
        };
    }

    private HandlerStatus decrypt(ByteBuffer in, ByteBuffer out) throws SSLException, EOFException {
        SSLEngine opened = opened();
        while (true) {
            move(decrypted, out);
            if (decrypted.hasRemaining()) {
                return HandlerStatus.DIRTY;
            }
            runTasks(opened);
            if (opened.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                readsLater = in.hasRemaining(); // this side has to speak first
                return HandlerStatus.CLEAN;
            }
            decrypted.clear();
            SSLEngineResult result;
            try {
                result = opened.unwrap(in, decrypted);
            } finally {
                decrypted.flip();
            }
            if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
                throw new EOFException("the other member has closed the connection");
            }
            if (result.getStatus() == SSLEngineResult.Status.BUFFER_UNDERFLOW) {
                return HandlerStatus.CLEAN;
            }
        }
    }

    /** Whether Hazelcast's thread that writes has to be woken, as the other side has said what it waited for. */
    synchronized boolean hasToWrite() {
        if (speech == Speech.QUESTION) {
            return answer.hasRemaining();
        }
        if (speech != Speech.TLS) {
            return false;
        }
        HandshakeStatus status = opened().getHandshakeStatus();
        boolean isNext = status == HandshakeStatus.NEED_WRAP || writesLater && status != HandshakeStatus.NEED_UNWRAP;
        writesLater &= !isNext;
        return isNext;
    }

    /** Whether the thread that reads has to be woken, as it had to wait for something to be written. */
    synchronized boolean hasToRead() {
        boolean isNext = readsLater && opened().getHandshakeStatus() != HandshakeStatus.NEED_WRAP;
        readsLater &= !isNext;
        return isNext;
    }

    /**
     * Puts on the wire what Hazelcast has to say.
     *
     * @param in to be read from
     * @param out to be written to
     * @return BLOCKED while the other side has to speak first
     */
    synchronized HandlerStatus write(ByteBuffer in, ByteBuffer out) throws SSLException {
        return switch (speech) {
            case UNKNOWN, HELD -> {
                writesLater = true;
                yield HandlerStatus.BLOCKED;
            }
            case QUESTION -> {
                move(answer, out);
                yield HandlerStatus.BLOCKED;
            }
            case PLAIN -> {
                move(in, out);
                yield in.hasRemaining() ? HandlerStatus.DIRTY : HandlerStatus.CLEAN;
            }
            case TLS -> encrypt(in, out);
        };
    }

    private HandlerStatus encrypt(ByteBuffer in, ByteBuffer out) throws SSLException {
        SSLEngine opened = opened();
        while (true) {
            runTasks(opened);
            HandshakeStatus status = opened.getHandshakeStatus();
            if (status == HandshakeStatus.NEED_UNWRAP || status == HandshakeStatus.NEED_UNWRAP_AGAIN) {
                writesLater = true;
                return HandlerStatus.BLOCKED;
            }
            if (status == HandshakeStatus.NOT_HANDSHAKING && !in.hasRemaining()) {
                return HandlerStatus.CLEAN;
            }
            SSLEngineResult result = opened.wrap(in, out);
            if (result.getStatus() == SSLEngineResult.Status.BUFFER_OVERFLOW) {
                return HandlerStatus.DIRTY;
            }
            if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
                throw new SSLException("the connection is closed");
            }
        }
    }

    private SSLEngine opened() {
        SSLEngine opened = engine;
        if (opened == null) {
            throw new IllegalStateException("this connection is not encrypted");
        }
        return opened;
    }

    /** Some milliseconds of arithmetic, once for a connection. */
    private static void runTasks(SSLEngine engine) {
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
    }

    private static void move(ByteBuffer from, ByteBuffer to) {
        int bytes = Math.min(from.remaining(), to.remaining());
        if (bytes > 0) {
            to.put(from.slice(from.position(), bytes));
            from.position(from.position() + bytes);
        }
    }
}
