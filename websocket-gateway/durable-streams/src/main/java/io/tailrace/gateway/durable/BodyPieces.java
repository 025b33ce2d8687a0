// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.durable.StreamReply;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.util.List;

/** Joins messages to a body, in pieces of limited size; those of a JSON stream become an array. It keeps no message. */
final class BodyPieces {

    /** A multiple of 3, so that the Base64 of the pieces can be joined. */
    private static final int PIECE_BYTES = 63 * 1024;

    private final boolean isJson;
    private final long total;
    private byte[] opening;
    private long messagesDone;
    private int bytesDone;
    private boolean isDone;

    /** @param partial precedes the messages, unless they are JSON */
    BodyPieces(boolean isJson, long total, byte[] partial) {
        this.isJson = isJson;
        this.total = total;
        this.opening = isJson ? new byte[] {'['} : partial;
    }

    /** Returns the pieces of one reply's messages. */
    static BodyPieces of(StreamReply reply, byte[] partial) {
        return new BodyPieces(reply.settings().isJson(), reply.messages().size(), partial);
    }

    boolean isDone() {
        return isDone;
    }

    long messagesDone() {
        return messagesDone;
    }

    /**
     * Returns the next piece, which is short or empty at the end of the page.
     *
     * @param before the number of the body's messages before this page, at most {@link #messagesDone}
     */
    Buffer next(List<ByteBuffer> page, long before) {
        Buffer piece = Buffer.buffer().appendBytes(opening);
        opening = new byte[0];
        while (messagesDone < Math.min(total, before + page.size()) && piece.length() < PIECE_BYTES) {
            ByteBuffer message = page.get((int) (messagesDone - before));
            int length = Math.min(message.remaining() - bytesDone, PIECE_BYTES - piece.length());
            piece.appendBytes(message.array(), message.arrayOffset() + message.position() + bytesDone, length);
            bytesDone += length;
            if (bytesDone == message.remaining()) {
                bytesDone = 0;
                messagesDone++;
                if (isJson && messagesDone < total) {
                    piece.appendByte((byte) ',');
                }
            }
        }
        isDone = messagesDone == total;
        return isDone && isJson ? piece.appendByte((byte) ']') : piece;
    }
}
