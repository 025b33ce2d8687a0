// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;

import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The current assignment of a member. Immutable.
 *
 * @param memberEpoch the epoch expected in the member's next heartbeat
 * @param previousEpoch also accepted, because the last response may have been lost
 * @param assigned the partitions that the member may own, with the member epoch in which it got each (a commit with an
 *     older epoch comes from a former owner, KIP-1251)
 * @param revoking partitions that it has to revoke; no other member gets them before it has done so
 */
record MemberAssignment(
        int memberEpoch,
        int previousEpoch,
        MemberState state,
        NavigableMap<PartitionId, Integer> assigned,
        NavigableMap<PartitionId, Integer> revoking) {

    /** The empty assignment of a new member. */
    static final MemberAssignment NOTHING = new MemberAssignment(
            0, -1, MemberState.STABLE, Collections.emptyNavigableMap(), Collections.emptyNavigableMap());

    MemberAssignment {
        assigned = Collections.unmodifiableNavigableMap(new TreeMap<>(assigned));
        revoking = Collections.unmodifiableNavigableMap(new TreeMap<>(revoking));
    }

    /**
     * Returns an assignment in the state STABLE, for a member of a classic group that is being upgraded to the consumer
     * protocol.
     */
    static MemberAssignment settled(int epoch, Set<PartitionId> partitions) {
        NavigableMap<PartitionId, Integer> assigned = new TreeMap<>();
        partitions.forEach(partition -> assigned.put(partition, epoch));
        return new MemberAssignment(epoch, epoch, MemberState.STABLE, assigned, Collections.emptyNavigableMap());
    }

    Set<PartitionId> partitions() {
        return assigned.keySet();
    }

    boolean holds(PartitionId partition) {
        return assigned.containsKey(partition) || revoking.containsKey(partition);
    }

    boolean settledIn(int targetEpoch) {
        return state == MemberState.STABLE && memberEpoch == targetEpoch;
    }

    /**
     * Returns the next assignment. The current epoch becomes the previous epoch, which late heartbeats may still use.
     */
    MemberAssignment moved(
            int epoch, MemberState next, Map<PartitionId, Integer> holds, Map<PartitionId, Integer> revokes) {
        return new MemberAssignment(epoch, memberEpoch, next, new TreeMap<>(holds), new TreeMap<>(revokes));
    }

    /**
     * Returns the assignment of a static member that has left temporarily. It keeps its partitions, except those being
     * revoked.
     */
    MemberAssignment parked() {
        return new MemberAssignment(
                LEAVE_GROUP_STATIC_MEMBER_EPOCH, previousEpoch, state, assigned, Collections.emptyNavigableMap());
    }

    /** Returns the assignment for the member that replaces a static member which has left temporarily. */
    MemberAssignment taken() {
        return new MemberAssignment(0, 0, state, assigned, revoking);
    }
}
