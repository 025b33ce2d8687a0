// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * An input event of a {@link LeaderReplica}.
 *
 * @param <T> the host's handle for a waiting append
 */
public sealed interface LeaderEvent<T> {

    /**
     * This node leads from now on, in {@code replicas.leaderEpoch()}.
     *
     * @param logEndOffset of the local log: where the epoch starts
     * @param durableEndOffset of the local log
     */
    record Elected<T>(ReplicaSet replicas, long logEndOffset, long durableEndOffset) implements LeaderEvent<T> {}

    /**
     * The replicas, the ISR or {@code min.insync.replicas} changed, but not the leader. An older partition epoch is
     * ignored.
     */
    record ReplicasChanged<T>(ReplicaSet replicas) implements LeaderEvent<T> {}

    /** This node leads no longer, or the partition is gone. */
    record Resigned<T>(Errors error) implements LeaderEvent<T> {}

    /**
     * A producer asks to append batches.
     *
     * @param ticket the host's handle for the request, which the effects pass back
     * @param leaderEpoch the epoch that the sender expects, or -1
     */
    record AppendRequested<T>(T ticket, short acks, int leaderEpoch) implements LeaderEvent<T> {}

    /**
     * The batches of an append request were added to the log, or were already in it as duplicates. They end at
     * {@code endOffset} (exclusive), and may not be durable yet.
     */
    record Staged<T>(T ticket, short acks, long endOffset) implements LeaderEvent<T> {}

    /** The local log is durable up to here (exclusive). */
    record Synced<T>(long durableEndOffset) implements LeaderEvent<T> {}

    /** A write failed, and the records at and above {@code logEndOffset} are lost. */
    record WriteFailed<T>(long logEndOffset, Errors error) implements LeaderEvent<T> {}

    /** A mirrored log was truncated or emptied to match its source, and now ends at this offset. */
    record Realigned<T>(long logEndOffset) implements LeaderEvent<T> {}

    /** The node's lease has begun or ended. A new machine assumes that it is held. */
    record LeaseChanged<T>(boolean isHeld) implements LeaderEvent<T> {}

    /** The node has lost the controller, or has one again. A new machine assumes that it has one. */
    record ControllerChanged<T>(boolean isLost) implements LeaderEvent<T> {}

    /** An append still waits although the node has lost its lease, so its producer should look for another leader. */
    record Abandoned<T>(T ticket) implements LeaderEvent<T> {}

    /** An append has timed out. */
    record Expired<T>(T ticket) implements LeaderEvent<T> {}

    /**
     * A follower fetched, and its log was found to be a prefix of this one: no divergence, no offset out of range.
     *
     * @param brokerEpoch of the follower's node
     * @param leaderEpoch the epoch that the follower expects; other epochs than the current one are ignored
     * @param fetchOffset where its log ends (exclusive)
     * @param logEndOffset of the local log at this moment
     * @param logStartOffset of the follower's log
     * @param inSession the data that the leader needs to remember this fetch and answer it later; null if the fetch is
     *     not in a session and must be answered now
     * @param syncedOffset the end of its durable records (exclusive)
     */
    record FollowerFetched<T>(
            int nodeId,
            long brokerEpoch,
            int leaderEpoch,
            long fetchOffset,
            long logEndOffset,
            long logStartOffset,
            @Nullable SessionFetch inSession,
            long syncedOffset)
            implements LeaderEvent<T> {

        /** Creates the event for a follower that has synced its whole log. */
        public FollowerFetched(
                int nodeId,
                long brokerEpoch,
                int leaderEpoch,
                long fetchOffset,
                long logEndOffset,
                long logStartOffset,
                @Nullable SessionFetch inSession) {
            this(nodeId, brokerEpoch, leaderEpoch, fetchOffset, logEndOffset, logStartOffset, inSession, fetchOffset);
        }

        /** Creates the event for a fetch outside a session, which is always answered. */
        public FollowerFetched(
                int nodeId,
                long brokerEpoch,
                int leaderEpoch,
                long fetchOffset,
                long logEndOffset,
                long logStartOffset) {
            this(nodeId, brokerEpoch, leaderEpoch, fetchOffset, logEndOffset, logStartOffset, null);
        }
    }

    /**
     * The data that the leader needs to remember a follower's fetch in a session, and answer it when there are new
     * records.
     *
     * @param lastFetchedEpoch the epoch of the follower's last record
     * @param highWatermark the high watermark known to the follower
     */
    record SessionFetch(FollowerSession<?> session, int lastFetchedEpoch, long highWatermark) {}

    /**
     * The leader's log has grown, or its start offset has advanced. Followers that were waiting at the log end now need
     * a response.
     */
    record LogChanged<T>() implements LeaderEvent<T> {}

    /**
     * The result of a {@link LeaderEffect.AlterIsr}, or its timeout. The epochs are those of the effect.
     *
     * @param error NONE if it was accepted; the change then arrives as {@link ReplicasChanged}
     */
    record AlterIsrAnswered<T>(int leaderEpoch, int partitionEpoch, Errors error) implements LeaderEvent<T> {}

    /**
     * A periodic tick. The host must send it about twice per {@code replica.lag.time.max.ms}.
     *
     * @param logEndOffset of the local log
     * @param stallMs the length of a recent stall of the leader's disk or of the metadata log. It does not count as lag,
     *     because the removal of a follower would have let no append commit sooner.
     */
    record Ticked<T>(long logEndOffset, long stallMs) implements LeaderEvent<T> {

        public Ticked(long logEndOffset) {
            this(logEndOffset, 0);
        }
    }
}
