// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.segment;

/**
 * Decides how much space to preallocate after the last batch of an active segment. Each growth of a file costs the file
 * system work, so it is cheaper to grow in few large steps. The space is filled with zeros, and is released when the
 * segment is sealed or briefly idle.
 *
 * @param smallestBytes no space is preallocated if it would be less than this
 * @param largestBytes the maximum preallocation
 */
public record FileRoom(int smallestBytes, int largestBytes) {

    /** The preallocation is at most the segment's size divided by this, so that small logs stay small. */
    private static final int SHARE = 4;

    /** Preallocates space for segments of at least 64 KiB. */
    public static final FileRoom DEFAULT = new FileRoom(16 << 10, 256 << 10);

    public FileRoom {
        if (smallestBytes < 1 || largestBytes < smallestBytes) {
            throw new IllegalArgumentException("room of " + smallestBytes + " to " + largestBytes + " bytes");
        }
    }

    /** Returns the file length, including preallocation, for a segment with {@code sizeBytes} of batches. */
    long fileEnd(long sizeBytes) {
        long piece = Math.min(largestBytes, Long.highestOneBit(sizeBytes) / SHARE);
        return piece < smallestBytes ? sizeBytes : (sizeBytes + piece - 1) / piece * piece;
    }
}
