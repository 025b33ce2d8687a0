// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.membership;

import com.hazelcast.internal.networking.HandlerStatus;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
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

    private enum Protocol {
        /** No byte has arrived yet. */
        UNKNOWN,
        TLS,
        PLAIN,
        /** The peer only asks whether this node supports TLS, and disconnects after the response. */
        QUESTION,
        /** The peer uses plaintext, and waits for the decision whether that is allowed. */
        HELD
    }

    private final NodeTls tls;
    private Protocol protocol;
    private @Nullable SSLEngine engine;
    private boolean isHandshakeDone;
    private boolean writesLater;
    private boolean readsLater;
    private final ByteBuffer answer = ByteBuffer.wrap(OlderNodes.QUESTION);

    /** Decrypted bytes that Hazelcast has not consumed yet, in read mode. */
    private ByteBuffer decrypted = ByteBuffer.allocate(0);

    private MemberTlsTunnel(NodeTls tls, Protocol protocol) {
        this.tls = tls;
        this.protocol = protocol;
    }

    /** Returns the tunnel for an outgoing connection. */
    static MemberTlsTunnel dialled(NodeTls tls, boolean isPlain) {
        MemberTlsTunnel tunnel = new MemberTlsTunnel(tls, isPlain ? Protocol.PLAIN : Protocol.UNKNOWN);
        if (!isPlain) {
            tunnel.encrypt(true);
        }
        return tunnel;
    }

    /** Returns the tunnel for an incoming connection. */
    static MemberTlsTunnel accepted(NodeTls tls) {
        return new MemberTlsTunnel(tls, Protocol.UNKNOWN);
    }

    private void encrypt(boolean dials) {
        SSLEngine made = (dials ? tls.client() : tls.server()).newEngine(ByteBufAllocator.DEFAULT);
        engine = made;
        protocol = Protocol.TLS;
        decrypted = ByteBuffer.allocate(made.getSession().getApplicationBufferSize())
                .flip();
    }

    /** Returns true while a peer without TLS waits to be admitted. */
    synchronized boolean isHeld() {
        return protocol == Protocol.HELD;
    }

    /** Returns true if the peer has finished the TLS handshake, or was admitted without TLS. */
    synchronized boolean isProved() {
        return protocol == Protocol.PLAIN || isHandshakeDone;
    }

    /** Frees the engine's native memory. Call it once, when the connection has closed. */
    synchronized void close() {
        ReferenceCountUtil.release(engine);
    }

    synchronized void letIn() {
        protocol = Protocol.PLAIN;
    }

    /**
     * Decrypts bytes from the socket.
     *
     * @param in the received bytes, in read mode
     * @param out the plaintext for Hazelcast, in write mode
     * @return DIRTY if {@code out} is too small for the available bytes
     */
    synchronized HandlerStatus read(ByteBuffer in, ByteBuffer out) throws SSLException, EOFException {
        if (protocol == Protocol.UNKNOWN && in.hasRemaining()) {
            byte first = in.get(in.position());
            if (first == TLS_HANDSHAKE) {
                encrypt(false);
            } else {
                protocol = first == OlderNodes.QUESTION[0] ? Protocol.QUESTION : Protocol.HELD;
            }
        }
        return switch (protocol) {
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
            if (!isHandshakeDone && decrypted.hasRemaining()) {
                throw new SSLException("it sends data before it is verified");
            }
            move(decrypted, out);
            if (decrypted.hasRemaining()) {
                return HandlerStatus.DIRTY;
            }
            runTasks(opened);
            if (opened.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                readsLater = in.hasRemaining(); // the handshake needs a write first
                return HandlerStatus.CLEAN;
            }
            decrypted.clear();
            SSLEngineResult result;
            try {
                result = opened.unwrap(in, decrypted);
            } finally {
                decrypted.flip();
            }
            onResult(result);
            if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
                throw new EOFException("the other member has closed the connection");
            }
            if (result.getStatus() == SSLEngineResult.Status.BUFFER_UNDERFLOW) {
                return HandlerStatus.CLEAN;
            }
        }
    }

    /** Returns true if Hazelcast's writer thread must be woken, because the bytes that it waited for have arrived. */
    synchronized boolean hasToWrite() {
        if (protocol == Protocol.QUESTION) {
            return answer.hasRemaining();
        }
        if (protocol != Protocol.TLS) {
            return false;
        }
        HandshakeStatus status = opened().getHandshakeStatus();
        boolean isNext = status == HandshakeStatus.NEED_WRAP || writesLater && status != HandshakeStatus.NEED_UNWRAP;
        writesLater &= !isNext;
        return isNext;
    }

    /** Returns true if Hazelcast's reader thread must be woken, because the write that it waited for is done. */
    synchronized boolean hasToRead() {
        boolean isNext = readsLater && opened().getHandshakeStatus() != HandshakeStatus.NEED_WRAP;
        readsLater &= !isNext;
        return isNext;
    }

    /**
     * Encrypts bytes for the socket.
     *
     * @param in the plaintext from Hazelcast, in read mode
     * @param out the bytes to send, in write mode
     * @return BLOCKED while the handshake waits for the peer
     */
    synchronized HandlerStatus write(ByteBuffer in, ByteBuffer out) throws SSLException {
        return switch (protocol) {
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
        // After an alert, BoringSSL's engine asks for another wrap only in its result. That wrap throws the cause.
        boolean wrapsAgain = false;
        while (true) {
            runTasks(opened);
            HandshakeStatus status = wrapsAgain ? HandshakeStatus.NEED_WRAP : opened.getHandshakeStatus();
            if (status == HandshakeStatus.NEED_UNWRAP || status == HandshakeStatus.NEED_UNWRAP_AGAIN) {
                writesLater = true;
                return HandlerStatus.BLOCKED;
            }
            if (status == HandshakeStatus.NOT_HANDSHAKING && !in.hasRemaining()) {
                return HandlerStatus.CLEAN;
            }
            if (!out.hasRemaining()) {
                return HandlerStatus.DIRTY;
            }
            SSLEngineResult result = opened.wrap(in, out);
            onResult(result);
            wrapsAgain = result.getHandshakeStatus() == HandshakeStatus.NEED_WRAP;
            if (result.getStatus() == SSLEngineResult.Status.BUFFER_OVERFLOW) {
                return HandlerStatus.DIRTY;
            }
            if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
                throw new SSLException("the connection is closed");
            }
        }
    }

    private void onResult(SSLEngineResult result) throws SSLException {
        if (!isHandshakeDone && result.getHandshakeStatus() == HandshakeStatus.FINISHED) {
            tls.verify(opened().getSession());
            isHandshakeDone = true;
        }
    }

    private SSLEngine opened() {
        SSLEngine opened = engine;
        if (opened == null) {
            throw new IllegalStateException("this connection is not encrypted");
        }
        return opened;
    }

    /** Runs the handshake's tasks on this thread. They take a few milliseconds, once for each connection. */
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
