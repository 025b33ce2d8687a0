// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.log.retention.RetainedSegment;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** Asks a leader for the part of its log from {@code fromOffset} on, to plan uploads and retention. */
public record DescribeSegments(PartitionKey partition, int leaderEpoch, long fromOffset)
        implements LogRequest<DescribeSegments.Reply> {
    /**
     * @param segments the last one is active. The first begins at the requested offset, and counts only the bytes from there
     * @param isDiskLow true if uploaded segments are deleted regardless of the local retention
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
