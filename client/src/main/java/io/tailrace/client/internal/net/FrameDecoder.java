// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Splits a broker's byte stream into frames with a length prefix. Each byte is copied once, into its frame. */
final class FrameDecoder implements Consumer<ByteBuf> {

    private static final int MAX_BYTES = 128 << 20;

    private final Consumer<ByteBuffer> onFrame;
    private final Runnable onInvalidLength;
    private final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
    private @Nullable ByteBuffer frame;
    private boolean isBroken;

    /** @param onInvalidLength called once for an invalid length; all later input is ignored */
    FrameDecoder(Consumer<ByteBuffer> onFrame, Runnable onInvalidLength) {
        this.onFrame = onFrame;
        this.onInvalidLength = onInvalidLength;
    }

    @Override
    public void accept(ByteBuf part) {
        while (part.isReadable() && !isBroken) {
            ByteBuffer into = frame == null ? length : frame;
            int bytes = Math.min(part.readableBytes(), into.remaining());
            part.readBytes(into.array(), into.position(), bytes);
            into.position(into.position() + bytes);
            if (into.hasRemaining()) {
                return;
            }
            into.flip();
            if (frame == null) {
                begin(length.getInt());
                length.clear();
            } else {
                frame = null;
                onFrame.accept(into);
            }
        }
    }

    private void begin(int bytes) {
        if (bytes <= 0 || bytes > MAX_BYTES) {
            isBroken = true;
            onInvalidLength.run();
        } else {
            frame = ByteBuffer.allocate(bytes);
        }
    }
}
