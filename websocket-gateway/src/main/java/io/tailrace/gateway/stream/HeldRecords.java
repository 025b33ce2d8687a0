// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.stream;

import io.vertx.core.buffer.Buffer;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * Counts the records that wait for slow clients of this process. Records that several clients wait for are in memory once, and count once.
 * Thread-safe.
 *
 * <p>Above the limit, no subscription gets further records until some are sent or stalled connections are closed.
 */
final class HeldRecords {

    /** One budget for the whole process. */
    static final HeldRecords OF_THIS_PROCESS =
            new HeldRecords(Math.max(16L << 20, Runtime.getRuntime().maxMemory() / 8));

    /** Smaller chunks are not counted, as they take less memory than their connection. */
    private static final int LEAST_BYTES = 16 * 1024;

    private final long mostBytes;
    private final Map<Buffer, Integer> holders = new IdentityHashMap<>();
    private volatile long bytes;

    HeldRecords(long mostBytes) {
        this.mostBytes = mostBytes;
    }

    /** Counts another client that waits for these records. Each call needs a matching {@link #release}. */
    void hold(Buffer records) {
        if (records.length() >= LEAST_BYTES) {
            synchronized (this) {
                bytes += holders.merge(records, 1, Integer::sum) == 1 ? records.length() : 0;
            }
        }
    }

    void release(Buffer records) {
        if (records.length() >= LEAST_BYTES) {
            synchronized (this) {
                bytes -= holders.merge(records, -1, (count, less) -> count + less == 0 ? null : count + less) == null
                        ? records.length()
                        : 0;
            }
        }
    }

    boolean isShort() {
        return bytes > mostBytes;
    }
}
