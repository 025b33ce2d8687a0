// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

/**
 * Limits the unconfirmed bytes of a stream to what brokers have recently confirmed in a quarter of the timeout. On a slow
 * link, a full buffer would wait longer than the timeout. Pure.
 */
final class SendWindow {

    static final long MIN_BYTES = 1 << 20;

    private final long periodMs;
    private long periodStartMs;
    private long confirmedBytes;
    private long earlierConfirmedBytes;
    private long openBytes;

    SendWindow(long timeoutMs, long nowMs) {
        this.periodMs = timeoutMs / 4;
        this.periodStartMs = nowMs;
    }

    void advance(long nowMs) {
        long elapsedMs = nowMs - periodStartMs;
        if (elapsedMs > periodMs) {
            earlierConfirmedBytes = confirmedBytes / elapsedMs * periodMs;
            confirmedBytes = 0;
            periodStartMs = nowMs;
        }
    }

    boolean isOpen() {
        return openBytes < Math.max(MIN_BYTES, Math.max(confirmedBytes, earlierConfirmedBytes));
    }

    void added(int bytes) {
        openBytes += bytes;
    }

    void confirmed(int bytes) {
        openBytes -= bytes;
        confirmedBytes += bytes;
    }
}
