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

    /**
     * Returns NONE if the sender may commit offsets for this group, and otherwise the error. In a classic group the
     * commit also counts as a heartbeat, as in Kafka.
     */
    Errors acceptCommit(OffsetRequest.Commit commit, Turn<GroupAnswer, GroupFollowUp> turn);

    /**
     * Returns NONE if the sender may fetch the group's offsets, and otherwise the error. Only members of consumer and
     * streams groups send a member id and epoch to check.
     */
    Errors acceptFetch(OffsetRequest.Fetch fetch);

    /** Checks whether individual offsets may be deleted. The offsets of subscribed topics are never deleted. */
    Errors acceptOffsetDelete();

    /** Checks whether the group may be deleted. */
    Errors acceptDelete();

    /**
     * Returns true if a member subscribes to this topic. Also returns true if the coordinator cannot read the
     * subscriptions, as with a protocol type other than {@code consumer}.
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
