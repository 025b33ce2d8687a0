// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * An action that a {@link PartitionCoordinator} asks its host to perform.
 *
 * @param <A> answers
 */
public sealed interface CoordinatorEffect<A> {

    /**
     * Read the partition up to its current end, and wait until the high watermark has reached that end. An earlier
     * append with an unknown outcome may be in the log, and is then part of the state. Deliver the records in bounded
     * {@link CoordinatorEvent.Replayed} events, one at a time, and then {@link CoordinatorEvent.LoadFinished}.
     *
     * @param loadId must be returned with every event of this load; a newer load supersedes older ones
     */
    record Load<A>(long loadId, int leaderEpoch) implements CoordinatorEffect<A> {}

    /**
     * Write to the partition with acks=all, fenced by the leader epoch; answer with {@link CoordinatorEvent.Committed}
     * once the batch is below the high watermark, or {@link CoordinatorEvent.AppendFailed}. There is never more than
     * one append in flight.
     */
    record Append<A>(long batchId, int leaderEpoch, Batch batch) implements CoordinatorEffect<A> {}

    /** Answer a request. */
    record Reply<A>(long ticket, A answer) implements CoordinatorEffect<A> {}

    /**
     * Fail a request with an error that comes from the coordinator runtime rather than from the group or transaction
     * logic: the partition is still loading, this node is not the coordinator, or a write failed.
     */
    record Refuse<A>(long ticket, Errors error) implements CoordinatorEffect<A> {}

    /**
     * Report that a write was rejected because it does not fit into one batch.
     *
     * @param key of the write's last record; it names the group or transactional id
     */
    record TooLarge<A>(ApiMessage key, long bytes) implements CoordinatorEffect<A> {}

    /** Send {@link CoordinatorEvent.Woken} at this time; replaces an earlier wake-up. */
    record WakeAt<A>(long atMs) implements CoordinatorEffect<A> {}
}
