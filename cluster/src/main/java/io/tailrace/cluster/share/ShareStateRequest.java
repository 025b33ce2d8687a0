// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

import java.util.Set;
import org.apache.kafka.common.Uuid;

/** What is asked of the coordinator that keeps the state of share groups. Answered with {@link ShareStateAnswer}. */
public sealed interface ShareStateRequest {

    /** No check of the leader's epoch. */
    int ANY_LEADER = -1;

    /**
     * A group is to read a partition, from the beginning that is given here.
     *
     * @param stateEpoch greater than that of any earlier initialization; writes with another epoch are rejected from now on
     * @param startOffset or {@link SavedShare#UNDECIDED}, which changes nothing for a group that has read the partition
     */
    record Initialise(ShareKey key, int stateEpoch, long startOffset) implements ShareStateRequest {}

    /**
     * @param leaderEpoch of a leader that takes the partition over, which fences earlier leaders; {@link #ANY_LEADER} for other
     *     readers
     */
    record Read(ShareKey key, int leaderEpoch) implements ShareStateRequest {}

    /** @param news what is known already may be left out */
    record Write(ShareKey key, int stateEpoch, int leaderEpoch, SavedShare news) implements ShareStateRequest {}

    record Delete(ShareKey key) implements ShareStateRequest {}

    /** These topics are no more. */
    record DropTopics(Set<Uuid> topics) implements ShareStateRequest {}
}
