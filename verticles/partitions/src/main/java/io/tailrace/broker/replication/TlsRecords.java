// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.tailrace.broker.net.FrameAssembler;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and decrypts the bytes of a TLS connection after its handshake, with fewer copies than Netty's
 * {@code SslHandler}.
 *
 * <p>The JVM's {@link SSLEngine} still does all of the protocol. It is fastest on heap arrays, so each TLS record
 * passes through one reused array that stays in the CPU cache. Received data is decrypted straight into the buffer of
 * the message that it belongs to, and ciphertext reaches the socket in large pieces.
 *
 * <p>The {@code SslHandler} stays in the pipeline, and closes the connection. It must hold no unread or unsent bytes
 * when this class takes over. Confined to one event loop.
 */
final class TlsRecords {

    /** Type, version and length of a TLS record. */
    private static final int HEADER_BYTES = 5;

    /**
     * Ciphertext is written to the socket in chunks of this size, so that it is still in the CPU cache when it is sent.
     */
    private static final int PIECE_BYTES = 128 * 1024;

    /** An upper bound of the bytes that encryption adds to a record. TLS 1.3 in the JVM adds 38. */
    private static final int OVERHEAD_BYTES = 64;

    private final SSLEngine engine;
    private final ChannelHandlerContext socket;
    private final ByteBuffer incoming;
    private final ByteBuffer outgoing;

    /**
     * @param socket the context of a handler between the socket and the {@code SslHandler}, so that writes through it
     *     bypass the {@code SslHandler}
     */
    TlsRecords(SSLEngine engine, ChannelHandlerContext socket) {
        this.engine = engine;
        this.socket = socket;
        int recordBytes = engine.getSession().getPacketBufferSize();
        this.incoming = ByteBuffer.allocate(recordBytes).limit(HEADER_BYTES);
        this.outgoing = ByteBuffer.allocate(recordBytes);
    }

    /** Encrypts and sends the buffers. The caller may reuse them when this returns. */
    void write(ByteBuffer... plain) throws SSLException {
        long left = 0;
        for (ByteBuffer buffer : plain) {
            left += buffer.remaining();
        }
        int first = 0;
        ByteBuf piece = null;
        try {
            do {
                while (first < plain.length && !plain[first].hasRemaining()) {
                    first++;
                }
                SSLEngineResult result = engine.wrap(plain, first, plain.length - first, outgoing.clear());
                if (result.getStatus() != Status.OK || result.bytesProduced() == 0) {
                    throw new SSLException("cannot encrypt: " + result);
                }
                left -= result.bytesConsumed();
                if (piece == null) {
                    long bytes = result.bytesProduced() + left + OVERHEAD_BYTES * (left / 16_000 + 1);
                    piece = FrameAssembler.POOL.directBuffer((int) Math.min(bytes, PIECE_BYTES));
                }
                piece.writeBytes(outgoing.flip());
                if (left == 0 || piece.writerIndex() + outgoing.capacity() > PIECE_BYTES) {
                    var unused = socket.writeAndFlush(piece, socket.voidPromise());
                    piece = null;
                }
            } while (left > 0);
        } finally {
            if (piece != null) {
                piece.release();
            }
        }
    }

    /**
     * Decrypts each TLS record that these bytes complete, and keeps an incomplete record for the next call.
     *
     * @param targets supplies a retained buffer into which the next plaintext should be decrypted, or null to allocate
     *     one
     * @param reader receives each buffer with plaintext, and must release it
     * @return false if the other side has closed the connection
     */
    boolean read(ByteBuf encrypted, Supplier<@Nullable ByteBuf> targets, Consumer<ByteBuf> reader) throws SSLException {
        while (encrypted.isReadable()) {
            int end = incoming.limit();
            encrypted.readBytes(incoming.limit(Math.min(end, incoming.position() + encrypted.readableBytes())));
            incoming.limit(end);
            if (incoming.hasRemaining()) {
                break;
            }
            if (end == HEADER_BYTES) {
                expectBody();
            } else if (!decrypt(target(targets.get(), end), reader)) {
                return false;
            }
        }
        return true;
    }

    private void expectBody() throws SSLException {
        int length = Short.toUnsignedInt(incoming.getShort(HEADER_BYTES - Short.BYTES));
        if (length == 0 || HEADER_BYTES + length > incoming.capacity()) {
            throw new SSLException("a TLS record has the impossible length " + length);
        }
        incoming.limit(HEADER_BYTES + length);
    }

    private ByteBuf target(@Nullable ByteBuf offered, int bytes) {
        if (offered != null && offered.writableBytes() >= bytes) {
            return offered;
        }
        if (offered != null) {
            offered.release();
        }
        return FrameAssembler.POOL.directBuffer(bytes);
    }

    private boolean decrypt(ByteBuf target, Consumer<ByteBuf> reader) throws SSLException {
        SSLEngineResult result;
        try {
            result = engine.unwrap(incoming.flip(), target.nioBuffer(target.writerIndex(), target.writableBytes()));
            if (result.getStatus() != Status.CLOSED && (result.getStatus() != Status.OK || incoming.hasRemaining())) {
                throw new SSLException("cannot decrypt: " + result);
            }
        } catch (SSLException | RuntimeException e) {
            target.release();
            throw e;
        }
        incoming.clear().limit(HEADER_BYTES);
        reader.accept(target.writerIndex(target.writerIndex() + result.bytesProduced()));
        if (result.getStatus() == Status.CLOSED) {
            return false;
        }
        continueProtocol();
        return true;
    }

    /**
     * Performs any handshake work that the TLS engine asks for in mid-connection. That happens for a key update, after
     * 128 GiB.
     */
    private void continueProtocol() throws SSLException {
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
        while (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
            write();
        }
    }
}
