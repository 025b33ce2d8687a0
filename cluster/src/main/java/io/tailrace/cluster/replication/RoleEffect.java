// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.metadata.TopicImage;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.protocol.Errors;

/** What the host of {@link ReplicaRoles} must do, in this order, before the next step. */
public sealed interface RoleEffect {

    TopicIdPartition partition();

    /** Concerns a partition that is open. */
    sealed interface OnOpen extends RoleEffect {}

    /**
     * Open the log, or create it, and report by {@link RoleEvent.Opened} or {@link RoleEvent.OpenFailed}.
     *
     * @param recopies whether a corrupt log was deleted here, so that this one is copied to replace it
     */
    record Open(TopicIdPartition partition, TopicImage topic, boolean recopies) implements RoleEffect {}

    /** Take over what the image says of the topic: its settings and the state of its partitions. */
    record Update(TopicIdPartition partition, TopicImage topic) implements OnOpen {}

    /** Begin to lead, in a new leader epoch; report by {@link RoleEvent.RoleFailed} if the log is offline. */
    record Lead(TopicIdPartition partition, ReplicaSet replicas) implements OnOpen {}

    /** Lead on, in the same epoch, with these replicas. */
    record LeadOn(TopicIdPartition partition, ReplicaSet replicas) implements OnOpen {}

    /** Do not lead, and copy from the leader. Repeated without a change; following the same leader on is right. */
    record Follow(TopicIdPartition partition, int leaderId, int leaderEpoch, boolean late) implements OnOpen {
        public Follow(TopicIdPartition partition, int leaderId, int leaderEpoch) {
            this(partition, leaderId, leaderEpoch, false);
        }
    }

    /** Neither lead nor follow: the partition has no leader. */
    record StandBy(TopicIdPartition partition) implements OnOpen {}

    /** Stop to lead or follow, and answer what waits with {@code why}. The log stays. */
    record Close(TopicIdPartition partition, Errors why) implements OnOpen {}

    /** Delete the log of this topic id; ignored if there is none, or one of another id. */
    record Delete(TopicIdPartition partition, Reason reason) implements RoleEffect {}

    /** Why a log is deleted. */
    enum Reason {
        TOPIC_DELETED("the topic is deleted"),
        MOVED_AWAY("the replicas are on other nodes"),
        REPLACED("another topic of this name was created"),
        CORRUPT("it is corrupt, and is copied again from the leader");

        private final String text;

        Reason(String text) {
            this.text = text;
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
