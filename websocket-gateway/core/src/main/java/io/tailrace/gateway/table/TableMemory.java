// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

/** The heap that all tables of a node use. */
final class TableMemory {
    final long maxRowBytes;
    final long maxChangeBytes;
    final long maxPageBytes;
    long rowBytes;
    long changeBytes;

    TableMemory(long maxBytes) {
        this.maxRowBytes = maxBytes / 16 * 12;
        this.maxChangeBytes = maxBytes / 16 * 3;
        this.maxPageBytes = maxBytes / 16;
    }

    long usedBytes() {
        return rowBytes + changeBytes;
    }
}
