// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import java.net.ProtocolException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Extracts the payload from a client's WebSocket frames (RFC 6455, section 5). Binary messages form one byte stream,
 * whatever their boundaries and fragments. A frame may have any length, because none is buffered.
 *
 * <p>It does no I/O, and is not thread-safe.
 */
final class WebSocketReader {

    static final int NORMAL = 1000;
    static final int PROTOCOL_ERROR = 1002;
    static final int UNSUPPORTED = 1003;

    private static final int FINAL = 0x80;
    private static final int RESERVED = 0x70;
    private static final int MASKED = 0x80;
    private static final int CONTINUATION = 0;
    private static final int TEXT = 1;
    private static final int BINARY = 2;
    private static final int CLOSE = 8;
    private static final int PING = 9;
    private static final int PONG = 10;
    private static final int MAX_CONTROL_BYTES = 125;
    private static final int MIN_HEADER_BYTES = 2;
    private static final int MASK_BYTES = 4;

    private final byte[] header = new byte[MIN_HEADER_BYTES + Long.BYTES + MASK_BYTES];
    private int headerBytes;
    private int headerLength = MIN_HEADER_BYTES;

    /** True after a frame's header is complete, until the end of its payload. */
    private boolean inPayload;

    private long leftBytes;
    private int mask;
    private boolean control;
    private byte[] controlBytes = new byte[0];
    private boolean inMessage;
    private byte @Nullable [] ping;
    private int closeCode;

    /** A violation of the WebSocket protocol. */
    static final class Fault extends ProtocolException {

        private final int code;

        Fault(int code, String message) {
            super(message);
            this.code = code;
        }

        /** Returns the status code for the close frame. */
        int code() {
            return code;
        }
    }

    /**
     * Parses {@code bytes} in place. Afterwards the buffer holds only the unmasked payload of binary messages.
     *
     * @throws Fault if the client violates the protocol, or sends text
     */
    void read(ByteBuf bytes) throws Fault {
        int start = bytes.readerIndex();
        int to = start;
        while (bytes.isReadable() && closeCode == 0) {
            if (!inPayload) {
                header[headerBytes++] = bytes.readByte();
                if (headerBytes == headerLength) {
                    onHeader();
                }
                continue;
            }
            int count = (int) Math.min(leftBytes, bytes.readableBytes());
            if (control) {
                int before = controlBytes.length;
                controlBytes = Arrays.copyOf(controlBytes, before + count);
                for (int i = before; i < controlBytes.length; i++) {
                    controlBytes[i] = (byte) (bytes.readByte() ^ mask >>> 24);
                    mask = Integer.rotateLeft(mask, 8);
                }
            } else {
                unmask(bytes, to, count);
                to += count;
            }
            leftBytes -= count;
            if (leftBytes == 0) {
                onEnd();
            }
        }
        bytes.setIndex(start, to);
    }

    /** Returns the payload of the newest unanswered ping, or null. */
    byte @Nullable [] takePing() {
        byte[] taken = ping;
        ping = null;
        return taken;
    }

    /** Returns the status code for the reply to a close frame, or 0 if none has arrived. */
    int closeCode() {
        return closeCode;
    }

    private void onHeader() throws Fault {
        int length = header[1] & ~MASKED & 0xFF;
        int extended = length == 126 ? Short.BYTES : length == 127 ? Long.BYTES : 0;
        if (headerBytes == MIN_HEADER_BYTES) {
            check(header[0] & 0xFF, (header[1] & MASKED) != 0, length);
            headerLength = MIN_HEADER_BYTES + extended + MASK_BYTES;
            return;
        }
        leftBytes = extended == 0 ? length : bigEndian(MIN_HEADER_BYTES, extended);
        if (leftBytes < 0) {
            throw new Fault(PROTOCOL_ERROR, "a frame of a negative length");
        }
        mask = (int) bigEndian(headerLength - MASK_BYTES, MASK_BYTES);
        headerBytes = 0;
        headerLength = MIN_HEADER_BYTES;
        inPayload = true;
        if (leftBytes == 0) {
            onEnd();
        }
    }

    private void check(int first, boolean masked, int length) throws Fault {
        int kind = first & 0xF;
        boolean last = (first & FINAL) != 0;
        control = kind >= CLOSE;
        if ((first & RESERVED) != 0 || !masked || kind > PONG || kind > BINARY && kind < CLOSE) {
            throw new Fault(PROTOCOL_ERROR, "a frame that no client may send");
        }
        if (control && (!last || length > MAX_CONTROL_BYTES)) {
            throw new Fault(PROTOCOL_ERROR, "a control frame that is too long or in fragments");
        }
        if (kind == TEXT) {
            throw new Fault(UNSUPPORTED, "text where Kafka's protocol is spoken");
        }
        if (!control) {
            if ((kind == CONTINUATION) != inMessage) {
                throw new Fault(PROTOCOL_ERROR, "a fragment out of its place");
            }
            inMessage = !last;
        }
    }

    private long bigEndian(int from, int count) {
        long value = 0;
        for (int i = from; i < from + count; i++) {
            value = value << 8 | header[i] & 0xFF;
        }
        return value;
    }

    /** Unmasks {@code count} bytes at the reader index and moves them to {@code to}, which is not above that index. */
    private void unmask(ByteBuf bytes, int to, int count) {
        int from = bytes.readerIndex();
        int i = 0;
        long both = (long) mask << 32 | mask & 0xFFFFFFFFL;
        for (; i + Long.BYTES <= count; i += Long.BYTES) {
            bytes.setLong(to + i, bytes.getLong(from + i) ^ both);
        }
        for (; i < count; i++) {
            bytes.setByte(to + i, bytes.getByte(from + i) ^ mask >>> 24);
            mask = Integer.rotateLeft(mask, 8);
        }
        bytes.readerIndex(from + count);
    }

    private void onEnd() {
        inPayload = false;
        if (!control) {
            return;
        }
        int kind = header[0] & 0xF;
        byte[] payload = controlBytes;
        controlBytes = new byte[0];
        if (kind == PING) {
            ping = payload;
        } else if (kind == CLOSE) {
            int code = payload.length < Short.BYTES ? 0 : (payload[0] & 0xFF) << 8 | payload[1] & 0xFF;
            closeCode = Math.max(NORMAL, code);
        }
    }
}
