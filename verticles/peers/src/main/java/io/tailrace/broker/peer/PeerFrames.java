// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import java.util.function.Consumer;

/**
 * Splits the bytes of a cluster connection into frames.
 *
 * <pre>
 * frame     := length i32 (of what follows), body
 * greeting  := "TRP1", nonce 32 bytes                      the dialled side speaks first
 * encrypt   := "TLS1"                                       the dialling side, if the nonce says that it may; the dialled side says it
 *                                                           back, and TLS 1.3 begins, in which the next frame is
 * proof     := nonce 32 bytes, HMAC 32 bytes                the dialling side
 * welcome   := HMAC 32 bytes                                the dialled side; it hangs up instead if the proof is wrong
 * request   := correlation i64, kind u8, bytes
 * response  := correlation i64, status u8 (0 done, 1 failed: the bytes are a text), bytes
 * </pre>
 *
 * A request for a stream gets one response, and the connection then carries only that stream.
 *
 * Owned by the socket's event loop. An oversized frame closes the socket before it is buffered.
 */
final class PeerFrames implements Handler<Buffer> {

    /** The maximum frame size before the peer is authenticated. */
    static final int MAX_UNAUTHENTICATED_BYTES = 256;

    /** The maximum frame size: twice the largest entry of the metadata log, including Raft's framing. */
    static final int MAX_FRAME_BYTES = 4 << 20;

    static final Buffer MAGIC = Buffer.buffer("TRP1");

    static final Buffer ENCRYPT = Buffer.buffer("TLS1");

    private final Consumer<Buffer> taker;
    private final Runnable onOversize;
    private Buffer buffered = Buffer.buffer();
    private int maxBytes = MAX_UNAUTHENTICATED_BYTES;

    PeerFrames(NetSocket socket, Consumer<Buffer> taker) {
        this(taker, () -> PeerVerticle.close(socket));
    }

    /** @param onOversize called for a frame that is longer than allowed; must close the socket */
    PeerFrames(Consumer<Buffer> taker, Runnable onOversize) {
        this.taker = taker;
        this.onOversize = onOversize;
    }

    void trusted() {
        maxBytes = MAX_FRAME_BYTES;
    }

    @Override
    public void handle(Buffer bytes) {
        buffered.appendBuffer(bytes);
        int from = 0;
        while (buffered.length() - from >= Integer.BYTES) {
            int length = buffered.getInt(from);
            if (length < 0 || length > maxBytes) {
                buffered = Buffer.buffer();
                onOversize.run();
                return;
            }
            if (buffered.length() - from - Integer.BYTES < length) {
                break;
            }
            Buffer frame = buffered.getBuffer(from + Integer.BYTES, from + Integer.BYTES + length);
            from += Integer.BYTES + length;
            taker.accept(frame);
        }
        if (from > 0) {
            buffered = buffered.getBuffer(from, buffered.length());
        }
    }

    static Buffer framed(Buffer... parts) {
        int length = 0;
        for (Buffer part : parts) {
            length += part.length();
        }
        Buffer frame = Buffer.buffer(Integer.BYTES + length).appendInt(length);
        for (Buffer part : parts) {
            frame.appendBuffer(part);
        }
        return frame;
    }
}
