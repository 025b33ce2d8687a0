// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/** Assembles the frames of one connection and charges their bytes to the node's {@link RequestBudget}. One event loop uses it. */
final class FrameIntake {

    /** Heartbeats, commits and metadata requests are smaller than this. */
    private static final int SMALL_FRAME_BYTES = 128 << 10;

    /**
     * Larger frames leave this part of the budget free, so that small ones never queue behind a bulk load. It also covers
     * the pool's overhead: a large buffer takes up to a quarter more memory than its length.
     */
    private static final int SPARE_DIVISOR = 4;

    private final FrameAssembler frames;
    private final RequestBudget budget;
    private long reservedBytes;
    private int heldBytes;
    private long refusedBytes;
    private long frameCount;

    FrameIntake(ByteBufAllocator allocator, RequestBudget budget) {
        this.frames = new FrameAssembler(allocator, this::reserve);
        this.budget = budget;
    }

    void feed(ByteBuf bytes) {
        frames.feed(bytes);
    }

    /** Charges the budget for unparsed input. Call this when the connection starts no further request in this turn. */
    void settle() {
        int inputBytes = frames.inputBytes();
        if (inputBytes != heldBytes) {
            if (inputBytes > heldBytes) {
                budget.charge(inputBytes - heldBytes);
            } else {
                budget.release(heldBytes - inputBytes);
            }
            heldBytes = inputBytes;
        }
    }

    /**
     * Returns the next complete frame, whose size is charged to the budget. Returns null if there is none, or if it
     * needs memory ({@link #mustWait()}).
     */
    @Nullable
    ByteBuf next(int minFrameBytes, int maxBytes) {
        refusedBytes = 0;
        ByteBuf frame = frames.next(minFrameBytes, maxBytes);
        if (frame == null) {
            return null;
        }
        frameCount++;
        if (reservedBytes > 0) {
            reservedBytes = 0;
            budget.frameEnded(this);
        } else {
            budget.charge(frame.readableBytes());
        }
        return frame;
    }

    /** Returns the buffer that the socket should read into, or null if it should allocate one. */
    @Nullable
    ByteBuf target() {
        return frames.target();
    }

    boolean isPartial() {
        return frames.isPartial();
    }

    /** Returns the number of completed frames. */
    long frameCount() {
        return frameCount;
    }

    int partialBytes() {
        return frames.partialBytes();
    }

    /** Returns true if reading must wait for memory, either to grow the partial frame or to begin the next one. */
    boolean mustWait() {
        return refusedBytes > 0 || reservedBytes == 0 && !budget.hasRoom();
    }

    /**
     * Runs {@code resume} when memory is available. Partial frames go before new ones, because only their completion
     * frees memory.
     */
    void await(Runnable resume) {
        if (refusedBytes > 0) {
            budget.awaitGrowth(true, refusedBytes, resume);
        } else {
            budget.awaitRoom(resume);
        }
    }

    void close() {
        frames.close();
        settle();
        budget.frameEnded(this);
        budget.release(reservedBytes);
        reservedBytes = 0;
    }

    private boolean reserve(int bytes) {
        long spareBytes = reservedBytes + bytes > SMALL_FRAME_BYTES ? budget.capacityBytes() / SPARE_DIVISOR : 0;
        if (budget.tryGrow(this, bytes, spareBytes)) {
            reservedBytes += bytes;
            return true;
        }
        refusedBytes = bytes + spareBytes;
        return false;
    }
}
