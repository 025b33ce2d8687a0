// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.broker.backup.store.StoreAddress;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The node's settings for tiered storage.
 *
 * @param timeoutMs a request to the store fails when it makes no progress for this time
 * @param spool a directory for objects on their way to a bucket
 * @param minFreeBytes the reserve of the cache's directory, of which the cache may use half
 * @param retentionCheckMs the minimum time between two sweeps of a partition
 * @param sweepIntervalMs the maximum time between them
 */
public record TieringRules(
        StoreAddress address,
        Optional<String> secret,
        long timeoutMs,
        Path spool,
        Path cacheDirectory,
        long cacheBytes,
        long minFreeBytes,
        long retentionCheckMs,
        long sweepIntervalMs) {
    /** Omits the secret, so that it never reaches a log. */
    @Override
    public String toString() {
        return "TieringRules[" + address + "]";
    }
}
