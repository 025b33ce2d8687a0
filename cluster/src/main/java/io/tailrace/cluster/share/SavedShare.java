// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.util.List;

/**
 * The persistent state of a {@link SharePartition}.
 *
 * @param startOffset all earlier records are finished; -1 if the start is not decided yet
 * @param doneCount the number of finished records at or above the start offset
 * @param batches the states of records at or above the start offset; records without an entry were never delivered
 */
public record SavedShare(long startOffset, int doneCount, List<StateBatch> batches) {

    /**
     * The start offset of a share-partition that no member has read yet. The offset reset policy decides it at the
     * first fetch.
     */
    public static final long UNDECIDED = -1;

    public SavedShare {
        batches = List.copyOf(batches);
    }

    /** Returns true if all offsets are in the valid range. */
    boolean isValid() {
        return startOffset >= UNDECIDED
                && batches.stream()
                        .allMatch(batch ->
                                batch.first() >= 0 && batch.first() <= batch.last() && batch.last() < Long.MAX_VALUE);
    }

    public static SavedShare startingAt(long offset) {
        return new SavedShare(offset, 0, List.of());
    }

    /** A range of records with one state; both offsets are inclusive. */
    public record StateBatch(long first, long last, DeliveryState state, int deliveries) {

        /** @param code Kafka's number of the state */
        public static StateBatch of(long first, long last, byte code, short deliveries) {
            return new StateBatch(first, last, DeliveryState.of(code), deliveries);
        }
    }
}
