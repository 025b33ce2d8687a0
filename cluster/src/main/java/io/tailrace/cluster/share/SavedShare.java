// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.util.List;

/**
 * What is kept of a {@link SharePartition}.
 *
 * @param startOffset all earlier records are finished; -1 if the start is not decided yet
 * @param doneCount how many records at or above it are done with
 * @param batches what is to be said of records at or above it; all others are available and were never handed out
 */
public record SavedShare(long startOffset, int doneCount, List<StateBatch> batches) {

    /** No member has read anything, and the start is not decided yet. */
    public static final long UNDECIDED = -1;

    public SavedShare {
        batches = List.copyOf(batches);
    }

    /** Whether its offsets can be those of a log. */
    boolean isSound() {
        return startOffset >= UNDECIDED
                && batches.stream()
                        .allMatch(batch ->
                                batch.first() >= 0 && batch.first() <= batch.last() && batch.last() < Long.MAX_VALUE);
    }

    public static SavedShare startingAt(long offset) {
        return new SavedShare(offset, 0, List.of());
    }

    /** Records in a row, both offsets inclusive. */
    public record StateBatch(long first, long last, DeliveryState state, int deliveries) {

        /** @param code Kafka's number of the state */
        public static StateBatch of(long first, long last, byte code, short deliveries) {
            return new StateBatch(first, last, DeliveryState.of(code), deliveries);
        }
    }
}
