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

/**
 * The internal requests about share groups that have no equivalent in Kafka's protocol, and the answers that carry more
 * than a Kafka response.
 */
public sealed interface ShareRequest extends GroupRequest {

    /**
     * The answer to a ShareGroupHeartbeat.
     *
     * @param toPrepare the partitions whose state the request handler must initialize at the share coordinator, and
     *     then report with {@link Prepared}. They are not assigned until then
     */
    record HeartbeatAnswer(ShareGroupHeartbeatResponseData response, Preparation toPrepare) implements GroupAnswer {}

    /**
     * Partitions whose state must be initialized at the share coordinator.
     *
     * @param starts the start offset by partition; -1 if it is decided at the first fetch
     */
    record Preparation(int stateEpoch, Map<PartitionId, Long> starts) {
        public static final Preparation NONE = new Preparation(0, Map.of());

        public boolean isEmpty() {
            return starts.isEmpty();
        }
    }

    /**
     * Reports that the state of these partitions is initialized, so they can be assigned. Answered with {@link Done}.
     *
     * @param partitions omits those that failed; the next heartbeat returns them again
     */
    record Prepared(String groupId, Set<PartitionId> partitions) implements ShareRequest {}

    /** Lists the partitions that a group has a state for. Answered with {@link Partitions}, which is empty for an unknown group. */
    record ListPrepared(String groupId) implements ShareRequest {}

    record Partitions(Set<PartitionId> prepared) implements GroupAnswer {}

    /**
     * The first step of AlterShareGroupOffsets, which requires an empty group. The handler then initializes the
     * partitions and sends {@link Prepared}. Answered with {@link Reset}.
     *
     * @param createsGroup true to create a missing group; false if the request has no valid partition
     */
    record Move(String groupId, boolean createsGroup) implements ShareRequest {
        @Override
        public boolean joins() {
            return createsGroup;
        }
    }

    /**
     * The answer to the first step of AlterShareGroupOffsets.
     *
     * @param stateEpoch the state epoch with which the handler must initialize the share-partitions; valid only without
     *     an error
     */
    record Reset(Errors error, @Nullable String message, int stateEpoch) implements GroupAnswer {}

    /** Removes these topics from the state of a group, which must be empty. Answered with {@link Forgotten}. */
    record Forget(String groupId, Set<Uuid> topics) implements ShareRequest {}

    /**
     * @param partitions the partitions whose state the handler must delete at the share coordinator
     */
    record Forgotten(Errors error, @Nullable String message, Set<PartitionId> partitions) implements GroupAnswer {}

    record Done(Errors error) implements GroupAnswer {}
}
