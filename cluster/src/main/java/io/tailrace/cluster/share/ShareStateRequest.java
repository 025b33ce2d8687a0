// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.util.Set;
import org.apache.kafka.common.Uuid;

/**
 * A request to the share coordinator, which stores the state of share groups. Answered with {@link ShareStateAnswer}.
 */
public sealed interface ShareStateRequest {

    /** Disables the check of the leader epoch. */
    int ANY_LEADER = -1;

    /**
     * Sets the start offset of a group in a partition.
     *
     * @param stateEpoch greater than that of any earlier initialization; writes with another epoch are rejected from
     *     now on
     * @param startOffset the new start offset. {@link SavedShare#UNDECIDED} keeps the stored state, if there is any
     */
    record Initialise(ShareKey key, int stateEpoch, long startOffset) implements ShareStateRequest {}

    /**
     * Reads the stored state of a share-partition.
     *
     * @param leaderEpoch the epoch of a new partition leader, which fences the writes of earlier leaders;
     *     {@link #ANY_LEADER} for other readers
     */
    record Read(ShareKey key, int leaderEpoch) implements ShareStateRequest {}

    /**
     * Updates the stored state of a share-partition.
     *
     * @param update the changes; state that is already stored may be omitted
     */
    record Write(ShareKey key, int stateEpoch, int leaderEpoch, SavedShare update) implements ShareStateRequest {}

    record Delete(ShareKey key) implements ShareStateRequest {}

    /** Deletes the state of all groups for these deleted topics. */
    record DropTopics(Set<Uuid> topics) implements ShareStateRequest {}
}
