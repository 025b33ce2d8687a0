// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * An action that the host of a {@link LeaderReplica} must perform.
 *
 * @param <T> the host's handle for a waiting append
 */
public sealed interface LeaderEffect<T> {

    /** Append the batches of this request to the log, and then report {@link LeaderEvent.Staged}. */
    record Append<T>(T ticket) implements LeaderEffect<T> {}

    /** Acknowledge the batches to the producer. */
    record Acknowledge<T>(T ticket) implements LeaderEffect<T> {}

    /** Return an error to the producer. */
    record Refuse<T>(T ticket, Errors error) implements LeaderEffect<T> {}

    /** Let readers see up to here (exclusive). */
    record AdvanceHighWatermark<T>(long highWatermark) implements LeaderEffect<T> {}

    /**
     * Send an ISR change to the controller, and report {@link LeaderEvent.AlterIsrAnswered} with the same epochs. If
     * the request fails, the leader repeats this effect at a later {@link LeaderEvent.Ticked}.
     *
     * @param leaderEpoch must match the controller's
     * @param partitionEpoch must match the controller's, which then increments it
     * @param inSyncReplicas including the leader
     * @param late the ISR members that remain marked in the metadata as possibly not having synced all committed
     *     records. Only earlier releases add such marks
     * @param resigns true if this ends a handover, and leaves the ISR as it is
     */
    record AlterIsr<T>(
            int leaderEpoch,
            int partitionEpoch,
            List<InSyncReplica> inSyncReplicas,
            List<Integer> late,
            boolean resigns)
            implements LeaderEffect<T> {
        public AlterIsr {
            inSyncReplicas = List.copyOf(inSyncReplicas);
            late = List.copyOf(late);
        }

        /** Creates an ISR change in which every member has synced all committed records. */
        public AlterIsr(int leaderEpoch, int partitionEpoch, List<InSyncReplica> inSyncReplicas) {
            this(leaderEpoch, partitionEpoch, inSyncReplicas, List.of(), false);
        }
    }

    /**
     * Send the follower a response for this partition, because there is new data. The leader had parked the follower's
     * fetch position, that is, remembered it without responding ({@link LeaderReplica#hasParked}). After this effect
     * the position is no longer parked.
     *
     * @param session the fetch session in which the follower sent the position. If the follower has started a newer
     *     session, it sends the position again anyway
     */
    record Answer<T>(int followerId, FetchPosition position, FollowerSession<?> session) implements LeaderEffect<T> {}

    /**
     * A member of a proposed ISR.
     *
     * @param brokerEpoch the broker epoch that the node had when it was found to be in sync, or -1 if that is unknown
     *     (KIP-903)
     */
    record InSyncReplica(int nodeId, long brokerEpoch) {}
}
