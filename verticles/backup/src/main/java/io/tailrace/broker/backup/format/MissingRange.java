// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import io.tailrace.broker.store.DamagedObjectException;
import java.io.IOException;

/**
 * Offsets of a partition that a restore cannot read.
 *
 * @param to exclusive
 * @param openTransactions how many were open at {@code from}; their markers may be among the missing records
 */
public record MissingRange(long from, long to, int openTransactions, String reason) {

    /** Called for each range that cannot be read. It throws to stop the restore, or returns to skip the range. */
    @FunctionalInterface
    public interface Handler {

        Handler FAIL = range -> {
            throw new DamagedObjectException(range.toString(), null);
        };

        Handler IGNORE = range -> {};

        void onMissing(MissingRange range) throws IOException;
    }

    @Override
    public String toString() {
        return "offsets %d to %d are missing, because %s%s"
                .formatted(
                        from,
                        to - 1,
                        reason,
                        openTransactions == 0
                                ? ""
                                : "; the outcome of " + openTransactions
                                        + " transactions that were open there is unknown");
    }
}
