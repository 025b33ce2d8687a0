// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.Refusal;
import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Requests of members of share groups, and of administrators about them, with their answers. */
public sealed interface ShareRequest extends GroupRequest {

    /** Member epoch of a member that joins, or joins again. */
    int JOIN_EPOCH = 0;

    /** Member epoch of a member that leaves. */
    int LEAVE_EPOCH = -1;

    /**
     * What a member says of itself, and that it lives. Answered with {@link Beaten}. Null means unchanged since the last heartbeat.
     *
     * @param memberId made by the member
     * @param memberEpoch that the member is in, or one of the constants above
     */
    record Heartbeat(
            String groupId,
            String memberId,
            int memberEpoch,
            @Nullable String rackId,
            String clientId,
            String clientHost,
            @Nullable List<String> topicNames)
            implements ShareRequest {

        @Override
        public boolean joins() {
            return memberEpoch == JOIN_EPOCH;
        }

        /** The same member, which lives and has nothing new to say. */
        public Heartbeat again(int epoch) {
            return new Heartbeat(groupId, memberId, epoch, null, clientId, clientHost, null);
        }
    }

    /**
     * @param message for people; null without an error
     * @param memberEpoch to be used in the next heartbeat
     * @param assignment what the member reads from now on; null if that did not change
     * @param toPrepare partitions that the node that sent the request must prepare, and then report by {@link Prepared}; no member reads them before
     */
    record Beaten(
            Errors error,
            @Nullable String message,
            int memberEpoch,
            int heartbeatIntervalMs,
            @Nullable Set<PartitionId> assignment,
            Preparation toPrepare)
            implements GroupAnswer {

        static Beaten refused(Refusal refusal) {
            return new Beaten(refusal.error(), refusal.message(), 0, 0, null, Preparation.NONE);
        }
    }

    /**
     * Partitions whose state is to be initialised with the share coordinator.
     *
     * @param stateEpoch to do it with
     * @param starts by partition, where the group begins; -1 to decide that when it first reads
     */
    record Preparation(int stateEpoch, Map<PartitionId, Long> starts) {
        public static final Preparation NONE = new Preparation(0, Map.of());

        public boolean isEmpty() {
            return starts.isEmpty();
        }
    }

    /**
     * Members may read these partitions. Answered with {@link Done}.
     *
     * @param partitions none if that failed; the next heartbeat returns them again
     */
    record Prepared(String groupId, Set<PartitionId> partitions) implements ShareRequest {}

    /** Answered with {@link Described}. */
    record Describe(String groupId) implements ShareRequest {}

    /** @param error GROUP_ID_NOT_FOUND if there is no such share group */
    record Described(
            Errors error,
            @Nullable String message,
            String state,
            int groupEpoch,
            int assignmentEpoch,
            String assignor,
            List<ShareMember> members,
            Set<PartitionId> prepared)
            implements GroupAnswer {}

    /**
     * An administrator is about to move the group: to initialise partitions, and to say so by {@link Prepared}. Only a group without members takes that.
     * Answered with {@link Reset}.
     *
     * @param founds whether to create the group if it is not there: only if there is a partition to move
     */
    record Move(String groupId, boolean founds) implements ShareRequest {
        @Override
        public boolean joins() {
            return founds;
        }
    }

    /** @param stateEpoch to initialise the partitions with, if there is no error */
    record Reset(Errors error, @Nullable String message, int stateEpoch) implements GroupAnswer {}

    /** The group forgets that it has read these topics. Only a group without members takes that. Answered with {@link Forgotten}. */
    record Forget(String groupId, Set<Uuid> topics) implements ShareRequest {}

    /** @param partitions whose state is to be deleted with the share coordinator */
    record Forgotten(Errors error, @Nullable String message, Set<PartitionId> partitions) implements GroupAnswer {}

    record Done(Errors error) implements GroupAnswer {}
}
