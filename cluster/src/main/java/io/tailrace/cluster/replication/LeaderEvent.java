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

    /** A request to append. @param leaderEpoch the epoch that the sender expects, or -1 */
    record AppendRequested<T>(T ticket, short acks, int leaderEpoch) implements LeaderEvent<T> {}

    /** The log took the batches of a ticket, or had them already; they end at {@code endOffset} (exclusive). */
    record Staged<T>(T ticket, short acks, long endOffset) implements LeaderEvent<T> {}

    /** The local log is durable up to here (exclusive). */
    record Synced<T>(long durableEndOffset) implements LeaderEvent<T> {}

    /** A write failed, and the records at and above {@code logEndOffset} are lost. */
    record WriteFailed<T>(long logEndOffset, Errors error) implements LeaderEvent<T> {}

    /** A mirrored log was truncated or emptied to match its source, and now ends at this offset. */
    record Realigned<T>(long logEndOffset) implements LeaderEvent<T> {}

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
     * @param keeping the session data for keeping the position; null if the fetch must always be answered
     * @param syncedOffset the end of its durable records (exclusive)
     */
    record FollowerFetched<T>(
            int nodeId,
            long brokerEpoch,
            int leaderEpoch,
            long fetchOffset,
            long logEndOffset,
            long logStartOffset,
            @Nullable Keeping keeping,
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
                @Nullable Keeping keeping) {
            this(nodeId, brokerEpoch, leaderEpoch, fetchOffset, logEndOffset, logStartOffset, keeping, fetchOffset);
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
     * The extra data of a fetch in a session.
     *
     * @param lastFetchedEpoch the epoch of the follower's last record
     * @param highWatermark the high watermark known to the follower
     */
    record Keeping(FollowerSession<?> session, int lastFetchedEpoch, long highWatermark) {}

    /**
     * The log has grown or its start has advanced. Followers whose fetch positions are parked need a response, and are
     * no longer at the end.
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
     */
    record Ticked<T>(long logEndOffset) implements LeaderEvent<T> {}
}
