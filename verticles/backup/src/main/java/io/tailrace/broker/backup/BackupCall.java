// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup;

import io.tailrace.broker.backup.format.Extent;
import io.tailrace.cluster.bus.ListOffsets;
import io.tailrace.cluster.bus.PartitionKey;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The requests and responses between nodes for a backup. Only nodes with {@code backup.to} receive these. */
sealed interface BackupCall {

    /** Returns {@link Confirmed} once the node's transaction coordinators have loaded their state. */
    record AwaitCoordinators(long imageVersion) implements BackupCall {}

    /** Returns {@link Confirmed} when no transaction of the node has only some of its markers. No more markers are written until the release. */
    record HoldMarkers(long hold, boolean skipsStuck) implements BackupCall {}

    /** Replaces {@link Confirmed} if the hold has skipped transactions that cannot write their markers to these partitions. */
    record StuckMarkers(List<TopicPartition> partitions) implements BackupCall {}

    /** Returns {@link Confirmed} if the hold has lasted until now. */
    record ReleaseMarkers(long hold) implements BackupCall {}

    /** Returns {@link FoundOffsets}: the high watermarks, or the log starts, of partitions that the node leads. */
    record FindOffsets(long imageVersion, List<ListOffsets.Part> parts, boolean skipsUnavailable)
            implements BackupCall {}

    /** The offsets in the order of the request; -1 for an unavailable partition that was skipped. */
    record FoundOffsets(List<Long> offsets) implements BackupCall {}

    /**
     * Uploads ranges of partitions that the node leads, in order, and returns {@link Uploaded}.
     *
     * @param timeMs the time that goes into the names of the objects
     * @param budgetMs after this time the node begins no further read
     */
    record UploadRanges(String folder, long timeMs, long budgetMs, List<Wanted> ranges) implements BackupCall {}

    /**
     * @param lastEpoch the leader epoch of the batch before {@code from}, which detects a truncation; or -1
     * @param lifetime the topic's retention. Only ranges with the same one share an object, so that long-lived records do not keep expired
     *     ones in the store
     * @param lastChecksum the checksum of the batch before {@code from}, if the leader must compare it; else 0
     */
    record Wanted(
            PartitionKey partition,
            int leaderEpoch,
            long from,
            int lastEpoch,
            long to,
            String lifetime,
            long lastChecksum) {}

    /**
     * @param ranges results for the first ranges of the request
     * @param failure why the node stopped early; empty if it did not, or if only the budget ended
     */
    record Uploaded(List<Reached> ranges, String failure) implements BackupCall {}

    /**
     * @param error OFFSET_OUT_OF_RANGE if the log does not continue the copy; INVALID_RECORD if its batch before the range is another one
     * @param extents cover the range from its start without gaps, and may end before it does
     * @param compactedAt the highest high watermark at which batches with missing records were read; -1 if there were none
     * @param lastChecksum the checksum of the last batch in the extents; 0 if unknown
     */
    record Reached(Errors error, List<Extent> extents, int lastEpoch, long compactedAt, long lastChecksum) {

        Reached withError(Errors changed) {
            return new Reached(changed, extents, lastEpoch, compactedAt, lastChecksum);
        }
    }

    /** The controller sends this to all nodes after each attempt. */
    record CurrentState(BackupState state) implements BackupCall {}

    /** Appends the records of a topic that is being restored to partitions that the node leads. Returns {@link Filled}. */
    record FillPartitions(Uuid topicId, List<Integer> partitions) implements BackupCall {}

    /** @param lastEpoch the highest leader epoch that these partitions had in the backup */
    record Filled(int lastEpoch) implements BackupCall {}

    /** The controller sends this to all nodes: why the restores of topics stall, by name. */
    record RestoreProblems(Map<String, String> problems) implements BackupCall {}

    record Confirmed() implements BackupCall {}

    record Declined(String reason) implements BackupCall {}
}
