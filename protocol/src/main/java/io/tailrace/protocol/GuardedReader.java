// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Readable;

/**
 * Lets the generated readers of kafka-clients read a frame, with a limited number of reads and never beyond its end.
 *
 * <p>The generated readers of 4.4 check an array's length against the remaining bytes and against a million, and
 * preallocate at most a thousand elements. They do not bound nesting and amplification: a million empty structures of
 * two bytes each are a frame of 2 MB, but several hundred MB of objects. Here each object costs at least one of a
 * limited number of reads ({@link FrameLimits#readCount()}).
 *
 * <p>Byte ranges and records are slices of the frame's buffer, not copies. If {@link #handedOutSlices()} is false, the
 * buffer can be released as soon as it is parsed.
 *
 * <p>A {@link Meter} reserves memory for the objects, {@value #SLAB_READS} reads at a time. If it refuses, reading
 * fails with a {@link HeapBudgetException}, and a new reader may read the frame again from its start.
 *
 * <p>Not thread-safe. Every method may throw a {@link MalformedFrameException}, a {@link HeapBudgetException}, or a runtime
 * exception of kafka-clients or {@link ByteBuffer}. {@link RequestBody} converts the latter to the first.
 */
public final class GuardedReader implements Readable {

    /** The number of reads in one reservation, so that a small request calls the meter once. */
    public static final int SLAB_READS = 512;

    /** Data that is copied to the heap, such as a string, costs one read for this many bytes. */
    private static final int COPIED_BYTES = 32;

    private final ByteBufferAccessor bytes;
    private final int readCount;
    private final Meter meter;
    private int readsGranted;
    private int grantLeft;
    private boolean handedOutSlices;

    /** Reserves memory for the objects that parsing creates. */
    @FunctionalInterface
    public interface Meter {

        /** Reserves memory for the objects of {@code readCount} more reads. Returns false if there is not enough. */
        boolean grants(int readCount);
    }

    /**
     * Creates a reader without a memory limit. It reads from the position of {@code frame} to its limit, and moves the
     * position.
     */
    public GuardedReader(ByteBuffer frame, int readCount) {
        this(frame, readCount, reads -> true);
    }

    /** Creates a reader that reads from the position of {@code frame} to its limit, and moves the position. */
    public GuardedReader(ByteBuffer frame, int readCount, Meter meter) {
        bytes = new ByteBufferAccessor(frame);
        this.readCount = readCount;
        this.meter = meter;
    }

    /** Returns true if a parsed field refers to the frame's memory. */
    public boolean handedOutSlices() {
        return handedOutSlices;
    }

    /** Returns the number of reads so far, which is an upper bound for the number of parsed objects. */
    public int readsDone() {
        return readsGranted - grantLeft;
    }

    @Override
    public byte readByte() {
        spend();
        return bytes.readByte();
    }

    @Override
    public short readShort() {
        spend();
        return bytes.readShort();
    }

    @Override
    public int readInt() {
        spend();
        return bytes.readInt();
    }

    @Override
    public long readLong() {
        spend();
        return bytes.readLong();
    }

    @Override
    public double readDouble() {
        spend();
        return bytes.readDouble();
    }

    @Override
    public byte[] readArray(int length) {
        requireRemaining(length);
        for (int copied = 0; copied <= length; copied += COPIED_BYTES) {
            spend();
        }
        return bytes.readArray(length);
    }

    @Override
    public int readUnsignedVarint() {
        spend();
        return bytes.readUnsignedVarint();
    }

    @Override
    public ByteBuffer readByteBuffer(int length) {
        spend();
        requireRemaining(length);
        handedOutSlices = true;
        return bytes.readByteBuffer(length);
    }

    @Override
    public int readVarint() {
        spend();
        return bytes.readVarint();
    }

    @Override
    public long readVarlong() {
        spend();
        return bytes.readVarlong();
    }

    @Override
    public int remaining() {
        return bytes.remaining();
    }

    @Override
    public Readable slice() {
        throw new UnsupportedOperationException("no generated reader asks for this");
    }

    void skip(int length) {
        spend();
        requireRemaining(length);
        ByteBuffer buffer = bytes.buffer();
        buffer.position(buffer.position() + length);
    }

    private void spend() {
        if (grantLeft == 0) {
            reserve();
        }
        grantLeft--;
    }

    private void reserve() {
        int slab = Math.min(SLAB_READS, readCount - readsGranted);
        if (slab == 0) {
            throw new MalformedFrameException("too many elements for one frame");
        }
        if (!meter.grants(slab)) {
            throw new HeapBudgetException();
        }
        readsGranted += slab;
        grantLeft = slab;
    }

    private void requireRemaining(int length) {
        if (length < 0 || length > bytes.remaining()) {
            throw new MalformedFrameException("field of " + length + " bytes where " + bytes.remaining() + " are left");
        }
    }
}
