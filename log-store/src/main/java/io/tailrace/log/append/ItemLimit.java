// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

/**
 * The largest single items that this JVM decodes. These limits count nothing and do not follow the load, because a
 * stored record must not become unreadable while a node is busy.
 */
public enum ItemLimit {
    /** A codec's block, or a record that is recompressed or copied. */
    BLOCK(8, 16 << 20, 1 << 30),
    /** A stored batch that is read for HTTP clients. */
    GATEWAY_BATCH(16, 16 << 20, Integer.MAX_VALUE),
    /** A decompressed record for HTTP clients. */
    GATEWAY_RECORD(32, 8 << 20, 1 << 28);

    private final int bytes;

    ItemLimit(int heapDivisor, int minBytes, int maxBytes) {
        this.bytes = Math.clamp(Runtime.getRuntime().maxMemory() / heapDivisor, minBytes, maxBytes);
    }

    public int bytes() {
        return bytes;
    }
}
