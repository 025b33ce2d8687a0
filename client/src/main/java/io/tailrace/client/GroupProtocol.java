// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.vertx.core.Future;
import java.util.Collection;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** How a member and the coordinator of its group talk. On the client's context only. */
interface GroupProtocol {

    /** What the member does about it. */
    interface Member {

        /** It is in the group. */
        void joined();

        /** These partitions are the member's, each with the id of its topic, if the protocol has them. Whatever else it has it gives back. */
        void assign(Map<TopicPartition, Uuid> wanted);

        /** Other members have all of its partitions by now. */
        void lose(String why);

        /** Finishes what has begun, commits, and has nothing afterwards. */
        Future<Void> giveBackAll();

        /** What it has, and what it is about to begin with or to give back. */
        Map<TopicPartition, Uuid> owned();

        /** Whether to try again; else the failure has ended the stream. */
        boolean canPass(Throwable failure);
    }

    /**
     * By what the coordinator knows a member.
     *
     * @param epoch or generation
     * @param instanceId of a static member
     * @param isChecked whether the coordinator checks the epoch of a member that fetches committed offsets
     */
    record Seat(String memberId, int epoch, @Nullable String instanceId, boolean isChecked) {

        /** Of clients that are no members. Coordinators accept offsets from them while the group has none. */
        static final Seat NONE = new Seat("", -1, null, false);
    }

    Seat seat();

    /** Joins the group with the first call; then it wants other topics. */
    void subscribe(Collection<String> topics);

    /** What the member has changed. */
    void moved(boolean hasGivenBack);

    /** The last word. A static member only goes away for a while, and gets its partitions when it is back in time. */
    Future<Void> leave();

    /**
     * A group that has expired during an outage has lost this member too, which joins again. For a member that is joining, the same error
     * means that the group is of another type.
     */
    static Errors memberError(Errors error, int memberEpoch) {
        return error == Errors.GROUP_ID_NOT_FOUND && memberEpoch > 0 ? Errors.UNKNOWN_MEMBER_ID : error;
    }
}
