// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.retention.RetainedSegment;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * Asks a leader to describe its segments from {@code fromOffset} on, so that tiered storage can plan uploads and
 * retention.
 */
public record DescribeSegments(PartitionKey partition, int leaderEpoch, long fromOffset)
        implements LogRequest<DescribeSegments.Reply> {
    /**
     * @param segments in offset order, ending with the active segment. The first entry begins at the requested offset,
     *     and its size counts only the bytes from there
     * @param isDiskLow true if the disk is so full that uploaded segments are deleted regardless of the local retention
     */
    public record Reply(
            Errors error,
            long localStartOffset,
            long lastStableOffset,
            long highWatermark,
            List<RetainedSegment> segments,
            boolean isDiskLow) {
        public static Reply refused(Errors error) {
            return new Reply(error, -1, -1, -1, List.of(), false);
        }
    }
}
