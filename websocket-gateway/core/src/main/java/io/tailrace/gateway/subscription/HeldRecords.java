// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.subscription;

import io.vertx.core.buffer.Buffer;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * Counts the bytes of records that wait in memory for slow clients, in the whole process. Records that several clients
 * wait for are in memory once, and count once. Thread-safe.
 *
 * <p>Above the limit, no subscription gets further records until some are sent or stalled connections are closed.
 */
final class HeldRecords {

    /** The instance that all event loops share. Its limit is an eighth of the heap, but at least 16 MiB. */
    static final HeldRecords OF_THIS_PROCESS =
            new HeldRecords(Math.max(16L << 20, Runtime.getRuntime().maxMemory() / 8));

    /** Buffers below this size are not counted, because they take less memory than the connection itself. */
    private static final int MIN_BYTES = 16 * 1024;

    private final long maxBytes;
    private final Map<Buffer, Integer> holders = new IdentityHashMap<>();
    private volatile long bytes;

    HeldRecords(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Counts another client that waits for these records. Each call needs a matching {@link #release}. */
    void hold(Buffer records) {
        if (records.length() >= MIN_BYTES) {
            synchronized (this) {
                bytes += holders.merge(records, 1, Integer::sum) == 1 ? records.length() : 0;
            }
        }
    }

    void release(Buffer records) {
        if (records.length() >= MIN_BYTES) {
            synchronized (this) {
                bytes -= holders.merge(records, -1, (count, less) -> count + less == 0 ? null : count + less) == null
                        ? records.length()
                        : 0;
            }
        }
    }

    boolean isShort() {
        return bytes > maxBytes;
    }
}
