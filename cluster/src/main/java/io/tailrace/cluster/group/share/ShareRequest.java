// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.share;

import io.tailrace.cluster.group.GroupAnswer;
import io.tailrace.cluster.group.GroupRequest;
import io.tailrace.cluster.group.consumer.PartitionId;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The requests about share groups that Kafka's protocol has no message for, and the answers that are more than a response. */
public sealed interface ShareRequest extends GroupRequest {

    /**
     * The answer to a ShareGroupHeartbeat.
     *
     * @param toPrepare partitions that the handler must initialize and then report with {@link Prepared}; they are not assigned before
     */
    record HeartbeatAnswer(ShareGroupHeartbeatResponseData response, Preparation toPrepare) implements GroupAnswer {}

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

    /** Lists the partitions that a group has a state for. Answered with {@link Partitions}, which is empty for an unknown group. */
    record ListPrepared(String groupId) implements ShareRequest {}

    record Partitions(Set<PartitionId> prepared) implements GroupAnswer {}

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
