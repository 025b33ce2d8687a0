// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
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
 * <p>The {@link SSLEngine} still does all of the protocol. BoringSSL works in the socket's buffers. The JVM's engine is
 * fastest on heap arrays, so each TLS record passes through one reused array that stays in the CPU cache. Received data
 * is decrypted straight into the buffer of its message, and ciphertext reaches the socket in large pieces.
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

    private static final int MAX_PLAINTEXT_BYTES = 16 * 1024;

    private final SSLEngine engine;
    private final boolean isNative;
    private final ChannelHandlerContext socket;
    private final ByteBuffer incoming;
    private final ByteBuffer outgoing;

    /**
     * @param socket the context of a handler between the socket and the {@code SslHandler}, so that writes through it
     *     bypass the {@code SslHandler}
     */
    TlsRecords(SSLEngine engine, ChannelHandlerContext socket) {
        this.engine = engine;
        this.isNative = engine instanceof ReferenceCountedOpenSslEngine;
        this.socket = socket;
        int recordBytes = engine.getSession().getPacketBufferSize();
        this.incoming = ByteBuffer.allocate(recordBytes).limit(HEADER_BYTES);
        this.outgoing = ByteBuffer.allocate(isNative ? 0 : recordBytes);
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
                if (piece == null) {
                    long bytes = left + OVERHEAD_BYTES * (left / 16_000 + 1 + plain.length - first);
                    piece = FrameAssembler.POOL.directBuffer((int) Math.min(bytes, PIECE_BYTES));
                }
                left -= encrypt(plain, first, piece);
                if (left == 0 || piece.writableBytes() < Math.min(left, MAX_PLAINTEXT_BYTES) + OVERHEAD_BYTES) {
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

    /** Appends one TLS record to {@code piece}, and returns the bytes that it has taken from the buffers. */
    private int encrypt(ByteBuffer[] plain, int first, ByteBuf piece) throws SSLException {
        SSLEngineResult result;
        if (isNative) {
            // Given several buffers, this engine would continue with the second after one record of the first.
            result = engine.wrap(plain[first], piece.nioBuffer(piece.writerIndex(), piece.writableBytes()));
            piece.writerIndex(piece.writerIndex() + result.bytesProduced());
        } else {
            result = engine.wrap(plain, first, plain.length - first, outgoing.clear());
            piece.writeBytes(outgoing.flip());
        }
        if (result.getStatus() != Status.OK || result.bytesProduced() + result.bytesConsumed() == 0) {
            throw new SSLException("cannot encrypt: " + result);
        }
        return result.bytesConsumed();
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
            ByteBuffer record = nextRecord(encrypted);
            if (record != null && !decrypt(record, target(targets.get(), record.remaining()), reader)) {
                return false;
            }
        }
        return true;
    }

    /** Consumes some bytes, and returns the TLS record that they complete, if any. */
    private @Nullable ByteBuffer nextRecord(ByteBuf encrypted) throws SSLException {
        if (isNative && incoming.position() == 0 && encrypted.readableBytes() > HEADER_BYTES) {
            int start = encrypted.readerIndex();
            int bytes = recordBytes(encrypted.getShort(start + HEADER_BYTES - Short.BYTES));
            if (bytes <= encrypted.readableBytes()) {
                return encrypted.skipBytes(bytes).nioBuffer(start, bytes);
            }
        }
        int end = incoming.limit();
        encrypted.readBytes(incoming.limit(Math.min(end, incoming.position() + encrypted.readableBytes())));
        incoming.limit(end);
        if (incoming.hasRemaining()) {
            return null;
        }
        if (end == HEADER_BYTES) {
            incoming.limit(recordBytes(incoming.getShort(HEADER_BYTES - Short.BYTES)));
            return null;
        }
        return incoming.flip();
    }

    private int recordBytes(short lengthField) throws SSLException {
        int length = Short.toUnsignedInt(lengthField);
        if (length == 0 || HEADER_BYTES + length > incoming.capacity()) {
            throw new SSLException("a TLS record has the impossible length " + length);
        }
        return HEADER_BYTES + length;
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

    private boolean decrypt(ByteBuffer record, ByteBuf target, Consumer<ByteBuf> reader) throws SSLException {
        SSLEngineResult result;
        try {
            result = engine.unwrap(record, target.nioBuffer(target.writerIndex(), target.writableBytes()));
            // BoringSSL reports a damaged record by asking to send its alert.
            boolean isRejected = isNative && result.getHandshakeStatus() == HandshakeStatus.NEED_WRAP;
            if (result.getStatus() != Status.CLOSED
                    && (result.getStatus() != Status.OK || record.hasRemaining() || isRejected)) {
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
        if (!isNative) {
            continueProtocol();
        }
        return true;
    }

    /**
     * Performs any handshake work that the JVM's engine asks for in mid-connection. That happens for a key update, after
     * 128 GiB. BoringSSL responds to one with its next record.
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
