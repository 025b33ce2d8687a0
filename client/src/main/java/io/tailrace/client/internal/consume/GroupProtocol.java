// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

import io.vertx.core.Future;
import java.util.Collection;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The protocol between a member and its group coordinator. It runs only on the client's context. */
public interface GroupProtocol {

    /** The callbacks through which the protocol controls the member. */
    interface Member {

        /** Called when the coordinator has accepted the member. */
        void joined();

        /** Called when the coordinator has accepted a heartbeat that was sent at this time of the steady clock. */
        void confirmed(long sentMs, long heartbeatIntervalMs);

        /** Returns how long the coordinator must wait for this member to release a partition. */
        int rebalanceTimeoutMs();

        /**
         * Sets the target assignment, with the topic id of each partition if the protocol has ids. The member revokes
         * all other partitions.
         */
        void assign(Map<TopicPartition, Uuid> wanted);

        /** Called when the group has removed the member and reassigned its partitions. */
        void lose(String why);

        /** Finishes running work, commits, and revokes all partitions. */
        Future<Void> revokeAll();

        /** Returns the member's partitions, including those that it is starting or revoking. */
        Map<TopicPartition, Uuid> owned();

        /**
         * Returns true if the protocol should retry after this failure. Otherwise the member has handled it, usually by
         * failing the stream.
         */
        boolean shouldRetry(Throwable failure);
    }

    /**
     * Identifies a member in requests to the coordinator.
     *
     * @param epoch the member epoch, or the generation in a classic group
     * @param instanceId null unless the member is static
     * @param isChecked true if the coordinator checks the epoch in OffsetFetch requests
     */
    record MemberHandle(String memberId, int epoch, @Nullable String instanceId, boolean isChecked) {

        /** Identifies a client outside the group. Coordinators accept its offsets only while the group is empty. */
        public static final MemberHandle NONE = new MemberHandle("", -1, null, false);
    }

    MemberHandle handle();

    /** Sets the subscribed topics. The first call joins the group. */
    void subscribe(Collection<String> topics);

    /** Called after the member has revoked or started partitions. */
    void moved(boolean hasRevoked);

    /** Leaves the group. A static member keeps its assignment until its session expires. */
    Future<Void> leave();

    /**
     * Translates GROUP_ID_NOT_FOUND to UNKNOWN_MEMBER_ID if the member had joined: its group has expired, and it must
     * join again. For a new member the error stays, because it means that the group is of another type.
     */
    static Errors memberError(Errors error, int memberEpoch) {
        return error == Errors.GROUP_ID_NOT_FOUND && memberEpoch > 0 ? Errors.UNKNOWN_MEMBER_ID : error;
    }
}
