// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

/** The heap that the tables of one lane use. All lanes share the limit for rows, and each has a part of the other limits. */
final class TableMemory {
    final long maxRowBytes;
    final long maxChangeBytes;
    final long maxPageBytes;
    long rowBytes;
    long changeBytes;

    TableMemory(long maxBytes, int lanes) {
        this.maxRowBytes = maxBytes / 16 * 12;
        this.maxChangeBytes = maxBytes / 16 * 3 / lanes;
        this.maxPageBytes = maxBytes / 16 / lanes;
    }

    long usedBytes() {
        return rowBytes + changeBytes;
    }
}
