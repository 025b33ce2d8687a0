// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.table;

import io.tailrace.gateway.session.Partitions;
import java.util.Arrays;

/**
 * Decides which keys a table with a filter on values may forget.
 *
 * <p>A version that fails the filter matters only if it hides a matching one in another partition. While all matching
 * versions are in their <i>home</i>, the partition that Kafka's default partitioner chooses, no version at home can do that.
 * The newest ones stay nevertheless, so that a resuming client learns of the rows that have left.
 */
final class Pruning {
    private final int partitions;
    private final int keptPerPartition;
    private boolean isEnabled;
    private boolean hasPruned;

    /** @param keptKeys how many of the keys that fail the filter stay in all partitions together */
    Pruning(boolean isEnabled, int partitions, int keptKeys) {
        this.isEnabled = isEnabled;
        this.partitions = partitions;
        this.keptPerPartition = keptKeys / partitions;
    }

    /** Notes a new version, and returns true if the table may forget it later. */
    boolean onAdded(Version version) {
        if (!isEnabled || version.key.length == 0) {
            return false;
        }
        boolean isAtHome = Partitions.OfKey.hash(Arrays.copyOfRange(version.key, 1, version.key.length)) % partitions
                == version.partition;
        isEnabled = isAtHome || !version.hasValue();
        return isAtHome && !version.hasValue();
    }

    /** Returns true if a partition with this many such versions must now forget one. */
    boolean tryPrune(int versions) {
        boolean prunes = isEnabled && versions > keptPerPartition;
        hasPruned |= prunes;
        return prunes;
    }

    /** Returns true if a forgotten version may hide a row. The table must then be loaded again without pruning. */
    boolean hasFailed() {
        return hasPruned && !isEnabled;
    }
}
