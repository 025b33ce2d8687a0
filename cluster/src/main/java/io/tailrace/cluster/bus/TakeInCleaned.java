// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.compaction.CleaningClaim;
import io.tailrace.log.compaction.CompactionResult.Replacement;
import java.util.OptionalLong;

/**
 * Swaps one compacted segment into a log. Segments are sent one at a time in offset order, so that appends can run in
 * between.
 *
 * @param claim the claim of this compaction pass
 * @param cleanedTo set with the last segment: the offset at which the next pass begins
 */
public record TakeInCleaned(PartitionKey partition, CleaningClaim claim, Replacement cleaned, OptionalLong cleanedTo)
        implements LogRequest<TakeInCleaned.Reply> {

    /**
     * @param taken false if the log has changed meanwhile; the pass is then over, and the caller must delete its
     *     remaining files
     */
    public record Reply(boolean taken) {}
}
