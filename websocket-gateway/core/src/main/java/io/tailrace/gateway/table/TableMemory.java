// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

/** The heap that the tables of one lane use. All lanes share the limit for rows, and each has a part of the other limits. */
final class TableMemory {
    final long maxRowBytes;
    final long maxChangeBytes;
    final long maxPageBytes;
    long rowBytes;
    long changeBytes;

    /** The part of the rows' bytes that {@link Window}s take. */
    long windowBytes;

    /** The number of tables that keep only the rows of one filter. */
    int filteredTables;

    private final int lanes;

    TableMemory(long maxBytes, int lanes) {
        this.lanes = lanes;
        this.maxRowBytes = maxBytes / 16 * 12;
        this.maxChangeBytes = maxBytes / 16 * 3 / lanes;
        this.maxPageBytes = maxBytes / 16 / lanes;
    }

    /** Returns how much each filtered table may keep of the keys that fail its filter. */
    long maxUnmatchedBytes() {
        return maxRowBytes / Math.max(32, 8L * lanes * filteredTables);
    }

    /** Returns true if the largest window must end. */
    boolean areWindowsOverLimit() {
        return windowBytes > maxRowBytes / 3;
    }

    /** Returns true if no window may grow, not even until the lane enforces its limits. */
    boolean areWindowsFull() {
        return windowBytes > maxRowBytes / 2;
    }

    long usedBytes() {
        return rowBytes + changeBytes;
    }
}
