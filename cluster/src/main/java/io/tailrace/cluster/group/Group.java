// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import io.tailrace.cluster.coordinator.CoordinatorRecord;
import io.tailrace.cluster.coordinator.Turn;
import java.util.List;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.protocol.Errors;

/** A group of any protocol, with the operations that offset and admin requests need. */
public interface Group {

    String groupId();

    GroupType type();

    /** Returns the protocol implementation that handles this group. */
    GroupKind kind();

    /** Returns the protocol type ({@code consumer}, {@code connect}, …); empty for a group that only holds offsets. */
    String protocolType();

    /** Returns the state by Kafka's name, as ListGroups shows it. */
    String stateName();

    /** Returns true if the group has no members. */
    boolean isEmpty();

    /** Returns true if the group must be kept even without members and committed offsets. */
    default boolean outlivesItsOffsets() {
        return false;
    }

    /** Checks a commit. In classic groups it also counts as a heartbeat, as in Kafka. */
    Errors acceptCommit(OffsetRequest.Commit commit, Turn<GroupAnswer, GroupFollowUp> turn);

    /** Checks a request for offsets. Only members of the newer protocols send a member id and an epoch. */
    Errors acceptFetch(OffsetRequest.Fetch fetch);

    /** Checks whether individual offsets may be deleted. The offsets of subscribed topics are never deleted. */
    Errors acceptOffsetDelete();

    /** Checks whether the group may be deleted. */
    Errors acceptDelete();

    /**
     * Returns true if a member reads this topic, or if the subscriptions are unknown, as with foreign protocol types.
     */
    boolean mayReadTopic(String topic);

    /** Returns the time at which the offset's retention period starts. */
    OffsetAge offsetAge(String topic, CommittedOffset offset);

    /**
     * Returns the tombstones that delete the group, but not its offsets. There is at least one, even if the group was
     * never written.
     */
    List<CoordinatorRecord> tombstones();

    /**
     * The start of an offset's retention period (KIP-211).
     *
     * @param sinceMs {@link Long#MAX_VALUE} if the offset is in use and does not expire
     */
    record OffsetAge(long sinceMs) {
        public static final OffsetAge IN_USE = new OffsetAge(Long.MAX_VALUE);
    }
}
