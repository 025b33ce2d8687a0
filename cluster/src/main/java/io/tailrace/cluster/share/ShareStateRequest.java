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
     * @param startOffset or {@link SavedShare#UNDECIDED}, which changes nothing for a group that has read the partition
     */
    record Initialise(ShareKey key, int stateEpoch, long startOffset) implements ShareStateRequest {}

    /**
     * @param leaderEpoch of a leader that takes the partition over, which fences earlier leaders; {@link #ANY_LEADER} for other
     *     readers
     */
    record Read(ShareKey key, int leaderEpoch) implements ShareStateRequest {}

    /**
     * @param news the changes; state that is already stored may be omitted
     */
    record Write(ShareKey key, int stateEpoch, int leaderEpoch, SavedShare news) implements ShareStateRequest {}

    record Delete(ShareKey key) implements ShareStateRequest {}

    /** Deletes the state of all groups for these deleted topics. */
    record DropTopics(Set<Uuid> topics) implements ShareStateRequest {}
}
