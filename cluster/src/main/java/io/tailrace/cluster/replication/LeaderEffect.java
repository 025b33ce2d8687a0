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

    /** Give the batches of this ticket to the log, and report back by {@link LeaderEvent.Staged}. */
    record Append<T>(T ticket) implements LeaderEffect<T> {}

    /** Acknowledge the batches to the producer. */
    record Acknowledge<T>(T ticket) implements LeaderEffect<T> {}

    /** Return an error to the producer. */
    record Refuse<T>(T ticket, Errors error) implements LeaderEffect<T> {}

    /** Let readers see up to here (exclusive). */
    record AdvanceHighWatermark<T>(long highWatermark) implements LeaderEffect<T> {}

    /**
     * Send an ISR change to the controller, and report {@link LeaderEvent.AlterIsrAnswered} with the same epochs. If it
     * fails, a later {@link LeaderEvent.Ticked} repeats it.
     *
     * @param leaderEpoch must match the controller's
     * @param partitionEpoch must match the controller's, which then increments it
     * @param inSyncReplicas including the leader
     * @param late the replicas that stay listed as late
     */
    record AlterIsr<T>(int leaderEpoch, int partitionEpoch, List<InSyncReplica> inSyncReplicas, List<Integer> late)
            implements LeaderEffect<T> {
        public AlterIsr {
            inSyncReplicas = List.copyOf(inSyncReplicas);
            late = List.copyOf(late);
        }

        /** Creates a change without late replicas. */
        public AlterIsr(int leaderEpoch, int partitionEpoch, List<InSyncReplica> inSyncReplicas) {
            this(leaderEpoch, partitionEpoch, inSyncReplicas, List.of());
        }
    }

    /**
     * Answer a fetch position that this leader had parked ({@link LeaderReplica#keeps}), because there is new data. The
     * position is then no longer parked.
     *
     * @param session the session in which the follower sent it; a newer session resends the position anyway
     */
    record Answer<T>(int followerId, FetchPosition position, FollowerSession<?> session) implements LeaderEffect<T> {}

    /**
     * @param brokerEpoch the epoch with which the node was seen to be in sync, or -1 if it has not fetched yet
     *     (KIP-903)
     */
    record InSyncReplica(int nodeId, long brokerEpoch) {}
}
