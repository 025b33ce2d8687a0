// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.metadata.ClusterImage;
import org.apache.kafka.common.TopicIdPartition;

/** An input event of {@link ReplicaRoles}. */
public sealed interface RoleEvent {

    /** The node applied a newer image. One that is not newer is ignored. */
    record ImageChanged(ClusterImage image) implements RoleEvent {}

    /**
     * A request needs a partition that is not open.
     *
     * @param toWrite true to create a missing log; a read of an empty partition needs none
     */
    record Wanted(TopicIdPartition partition, boolean toWrite) implements RoleEvent {}

    /** {@link RoleEffect.Open} succeeded. */
    record Opened(TopicIdPartition partition) implements RoleEvent {}

    /** {@link RoleEffect.Open} failed: the log directories are full, or failed. */
    record OpenFailed(TopicIdPartition partition) implements RoleEvent {}

    /** The node could not become leader or follower of an open partition, because its log is offline. */
    record RoleFailed(TopicIdPartition partition) implements RoleEvent {}

    /** The node could not take its role in an open partition, because the disk is full. The log is online. */
    record RoleDelayed(TopicIdPartition partition) implements RoleEvent {}

    /** An open partition has been idle for a while. */
    record Unused(TopicIdPartition partition) implements RoleEvent {}

    /** A periodic tick, which retries the partitions that failed to open, and the delayed roles. */
    record Ticked() implements RoleEvent {}
}
