// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.store.StoreAddress;

/**
 * The operator's settings for a backup.
 *
 * @param timeoutMs the timeout of each request to the store
 * @param partitionWaitMs how long a partition that cannot be copied delays the points of the others
 * @param verifyIntervalMs the time between the starts of two passes that read the backup back
 */
public record BackupRules(
        StoreAddress address,
        String secret,
        long intervalMs,
        long retentionMs,
        long timeoutMs,
        long partitionWaitMs,
        long verifyIntervalMs,
        long verifyBytesPerSecond) {

    /** Returns the maximum time between two points of a backup that keeps up. */
    long maxPointGapMs() {
        return 2 * intervalMs + 1_000;
    }

    /** Omits the secret. */
    @Override
    public String toString() {
        return "BackupRules[" + address + "]";
    }
}
