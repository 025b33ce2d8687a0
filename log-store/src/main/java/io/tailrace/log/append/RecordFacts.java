// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.append;

import io.tailrace.log.LogConfig;
import org.jspecify.annotations.Nullable;

/**
 * What {@link RecordReader} has found in a readable batch, so that the log need not read it again.
 *
 * @param allHaveKeys whether no record lacks a key
 * @param consecutive whether the offsets rise one by one
 * @param minTimestamp the least of the records that have one, ms; {@link Long#MAX_VALUE} if none has
 * @param maxTimestamp the greatest, ms, or -1
 * @param largestRecordBytes of the largest record, decompressed
 */
public record RecordFacts(
        boolean allHaveKeys, boolean consecutive, long minTimestamp, long maxTimestamp, int largestRecordBytes) {

    /** Whether nothing in the batch is against the rules of its topic; false also if nothing is known. */
    static boolean satisfy(@Nullable RecordFacts facts, AppendTerms terms) {
        if (facts == null) {
            return false;
        }
        LogConfig.RecordConfig rules = terms.config().records();
        boolean timely = rules.usesLogAppendTime()
                || facts.maxTimestamp < 0
                || (terms.nowMs() - facts.minTimestamp <= rules.timestampBeforeMaxMs()
                        && facts.maxTimestamp - terms.nowMs() <= rules.timestampAfterMaxMs());
        return timely
                && facts.largestRecordBytes <= rules.maxDecompressedRecordBytes()
                && (!terms.config().compaction().compacts() || (facts.allHaveKeys && facts.consecutive));
    }
}
