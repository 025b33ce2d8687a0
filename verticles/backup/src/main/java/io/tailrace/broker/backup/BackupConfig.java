// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.store.Secrets;
import io.tailrace.broker.store.StoreAddress;

/**
 * The operator's settings for a backup.
 *
 * @param timeoutMs the timeout of each request to the store
 * @param partitionWaitMs how long a partition that cannot be copied may delay the next restore point
 * @param verifyIntervalMs the time between the starts of two verifications, which read the whole backup
 */
public record BackupConfig(
        StoreAddress address,
        Secrets secrets,
        long intervalMs,
        long retentionMs,
        long timeoutMs,
        long partitionWaitMs,
        long verifyIntervalMs,
        long verifyBytesPerSecond) {

    /** Returns the longest time between two restore points that still counts as on schedule. */
    long maxPointGapMs() {
        return 2 * intervalMs + 1_000;
    }

    /** Omits the secret. */
    @Override
    public String toString() {
        return "BackupConfig[" + address + "]";
    }
}
