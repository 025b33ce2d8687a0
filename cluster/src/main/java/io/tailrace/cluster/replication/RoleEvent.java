// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.metadata.ClusterImage;
import org.apache.kafka.common.TopicIdPartition;

/** What {@link ReplicaRoles} takes in. */
public sealed interface RoleEvent {

    /** The node applied a newer image. One that is not newer is ignored. */
    record ImageChanged(ClusterImage image) implements RoleEvent {}

    /**
     * A request needs a partition that is not open.
     *
     * @param toWrite whether a log is created if there is none; a reader of nothing needs no log
     */
    record Wanted(TopicIdPartition partition, boolean toWrite) implements RoleEvent {}

    /** {@link RoleEffect.Open} succeeded. */
    record Opened(TopicIdPartition partition) implements RoleEvent {}

    /** {@link RoleEffect.Open} failed: the log directories are full, or failed. */
    record OpenFailed(TopicIdPartition partition) implements RoleEvent {}

    /** An open partition could not take the role it was given, since its log is offline. */
    record RoleFailed(TopicIdPartition partition) implements RoleEvent {}

    /** An open partition has been idle for a while. */
    record Unused(TopicIdPartition partition) implements RoleEvent {}

    /** Time has passed: what could not be opened is tried again. */
    record Ticked() implements RoleEvent {}
}
