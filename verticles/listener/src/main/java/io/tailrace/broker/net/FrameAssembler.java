// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import io.tailrace.protocol.MalformedFrameException;
import io.tailrace.protocol.RequestHead;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of a connection into frames, each of which begins with its length as an int32.
 *
 * <p><b>Few copies.</b> A frame that arrives in one socket read is a slice of that read. Any other frame gets a buffer
 * of its own, and the socket reads straight into it ({@link #target()}). The buffer is contiguous because records are
 * validated and written to disk in place. Only the start of the frame is copied, and an end that is too short for a
 * read of its own.
 *
 * <p><b>Memory follows the data.</b> The buffer starts with {@value #FIRST_BYTES} bytes, grows to
 * {@value #SECOND_BYTES} when it is full, and then doubles. So a client must send 100 MiB before we allocate them. Of
 * an ordinary batch of up to 2 MiB, only the first {@value #FIRST_BYTES} bytes are copied.
 *
 * <p>One event loop uses it. It owns the buffers that it is fed; the caller owns the frames that it returns.
 */
public final class FrameAssembler {

    /** Reuses the memory of large frames. Netty's default allocator would ask the kernel for new, zeroed pages. */
    public static final ByteBufAllocator POOL = PooledByteBufAllocator.DEFAULT;

    static final int FIRST_BYTES = 64 * 1024;
    static final int SECOND_BYTES = 2 * 1024 * 1024;

    /** For less than this, copying the rest of a frame is cheaper than a separate read into its buffer. */
    private static final int WORTH_A_READ_BYTES = 4 * 1024;

    private static final int NO_LENGTH = -1;

    private final ByteBufAllocator allocator;
    private final IntPredicate reserve;
    private final int minBytes;
    private final int firstBytes;

    /** Received bytes that are not parsed yet. */
    private @Nullable ByteBuf input;

    /** The buffer of the partial frame, or null if there is none. */
    private @Nullable ByteBuf frame;

    private int length = NO_LENGTH;
    private int lengthBytes;
    private int lengthSoFar;

    /**
     * @param reserve reserves further bytes for a partial frame; if it returns false, call {@link #next} again later
     */
    public FrameAssembler(ByteBufAllocator allocator, IntPredicate reserve) {
        this(allocator, RequestHead.MIN_BYTES, FIRST_BYTES, reserve);
    }

    /** Returns an assembler for the frames of another node. It allocates up to {@code firstBytes} for a frame at once. */
    public static FrameAssembler trusting(int firstBytes) {
        return new FrameAssembler(POOL, 1, firstBytes, bytes -> true);
    }

    /** @param minBytes the minimum size of a frame without its length field; at least 1 */
    private FrameAssembler(ByteBufAllocator allocator, int minBytes, int firstBytes, IntPredicate reserve) {
        this.firstBytes = firstBytes;
        this.allocator = allocator;
        this.minBytes = minBytes;
        this.reserve = reserve;
    }

    /** Takes ownership of bytes from the socket. The buffer may be {@link #target()} itself. */
    public void feed(ByteBuf bytes) {
        if (isFrame(bytes)) {
            bytes.release();
        } else if (input == null) {
            input = bytes;
        } else {
            // This happens only if reading was paused with input left, and one more read was in progress.
            ByteBuf joined = allocator.directBuffer(input.readableBytes() + bytes.readableBytes());
            joined.writeBytes(input).writeBytes(bytes);
            input.release();
            bytes.release();
            input = joined;
        }
    }

    /**
     * Returns the next complete frame without its length field, or null if there is none yet.
     *
     * @throws MalformedFrameException if the frame is longer than {@code maxBytes} or shorter than the minimum
     */
    @Nullable
    public ByteBuf next(int maxBytes) {
        return next(minBytes, maxBytes);
    }

    /** Like {@link #next(int)}, with another minimum size for this frame. */
    @Nullable
    ByteBuf next(int minFrameBytes, int maxBytes) {
        if (frame == null && !readLength(minFrameBytes, maxBytes)) {
            dropEmptyInput();
            return null;
        }
        ByteBuf whole = frame == null ? sliceOrBegin() : fill(frame);
        if (whole != null) {
            length = NO_LENGTH;
        }
        dropEmptyInput();
        return whole;
    }

    /** Returns the retained buffer that the socket should read into, or null if it should allocate one. */
    @Nullable
    public ByteBuf target() {
        return frame != null && frame.writableBytes() >= Math.min(WORTH_A_READ_BYTES, length) ? frame.retain() : null;
    }

    /** Returns true if a frame has arrived in part. */
    public boolean isPartial() {
        return length != NO_LENGTH || lengthBytes > 0;
    }

    /** Returns the memory that unparsed input holds. */
    int inputBytes() {
        return input == null ? 0 : input.capacity();
    }

    /** Returns the number of bytes of the partial frame that have arrived. */
    int partialBytes() {
        return frame == null ? 0 : frame.writerIndex();
    }

    /** Returns the memory that is reserved for the partial frame. */
    int reservedBytes() {
        return frame == null ? 0 : frame.capacity();
    }

    public void close() {
        ReferenceCountUtil.release(frame);
        ReferenceCountUtil.release(input);
        frame = null;
        input = null;
    }

    private boolean readLength(int minFrameBytes, int maxBytes) {
        while (length == NO_LENGTH && input != null && input.isReadable()) {
            lengthSoFar = lengthSoFar << 8 | input.readUnsignedByte();
            if (++lengthBytes == Integer.BYTES) {
                length = lengthSoFar;
                lengthBytes = 0;
                lengthSoFar = 0;
                if (length < minFrameBytes || length > maxBytes) {
                    throw new MalformedFrameException(
                            "frame of " + Integer.toUnsignedString(length) + " bytes, at most " + maxBytes);
                }
            }
        }
        return length != NO_LENGTH;
    }

    private @Nullable ByteBuf sliceOrBegin() {
        int available = input == null ? 0 : input.readableBytes();
        if (input != null && available >= length) {
            return input.readRetainedSlice(length);
        }
        boolean firstArrived = available >= FIRST_BYTES - Integer.BYTES; // the length field arrived in the same read
        int capacity = Math.min(length, Math.max(firstBytes, firstArrived ? Math.max(SECOND_BYTES, available) : 0));
        if (available == 0 || !reserve.test(capacity)) {
            return null;
        }
        frame = allocator.directBuffer(capacity, length);
        return fill(frame);
    }

    private @Nullable ByteBuf fill(ByteBuf into) {
        while (true) {
            if (input != null) {
                into.writeBytes(input, Math.min(input.readableBytes(), into.writableBytes()));
            }
            if (into.writerIndex() == length) {
                frame = null;
                return into;
            }
            if (into.isWritable() || !grow(into)) {
                return null;
            }
        }
    }

    private boolean grow(ByteBuf full) {
        int doubled = full.capacity() > length / 2 ? length : full.capacity() * 2;
        int capacity = Math.min(length, Math.max(SECOND_BYTES, doubled));
        if (!reserve.test(capacity - full.capacity())) {
            return false;
        }
        full.capacity(capacity);
        return true;
    }

    private void dropEmptyInput() {
        if (input != null && !input.isReadable()) {
            input.release();
            input = null;
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private boolean isFrame(ByteBuf bytes) {
        return bytes == frame;
    }
}
