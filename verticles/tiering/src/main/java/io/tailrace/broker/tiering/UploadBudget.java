// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

/**
 * Computes how long uploads must wait to keep to the node's upload rate. Each upload adds its size to a debt, which the
 * passing time pays off. The debt is kept in bytes, so a changed rate applies at once to all that is still owed.
 */
final class UploadBudget {
    private double debtBytes;
    private long bytesPerSecond = Long.MAX_VALUE;
    private long updatedMs;

    UploadBudget(long nowMs) {
        this.updatedMs = nowMs;
    }

    /** Charges an upload that starts now. */
    void charge(long bytes, long nowMs) {
        payUntil(nowMs);
        debtBytes += bytes;
    }

    /** Switches to the given rate, and returns the time until the next upload may start; 0 if it may start now. */
    long delayMs(long newBytesPerSecond, long nowMs) {
        payUntil(nowMs);
        bytesPerSecond = newBytesPerSecond;
        return (long) (debtBytes * 1_000 / bytesPerSecond);
    }

    private void payUntil(long nowMs) {
        debtBytes = Math.max(0, debtBytes - (nowMs - updatedMs) / 1_000.0 * bytesPerSecond);
        updatedMs = nowMs;
    }
}
