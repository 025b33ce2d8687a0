// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;

import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * What a member has, as the coordinator knows. Never changed once made.
 *
 * @param memberEpoch of the member's next heartbeat
 * @param previousEpoch of the one before: accepted too, since the answer may have been lost
 * @param assigned what the member may have
 * @param revoking tasks that it has to revoke, in the role that it gives up; no other member gets them before
 */
record TaskAssignment(
        int memberEpoch,
        int previousEpoch,
        State state,
        NavigableMap<TaskId, Grant> assigned,
        NavigableMap<TaskId, Grant> revoking) {

    /** How far a member is on its way to the target assignment. */
    enum State {
        /** It has the target of its epoch. */
        STABLE(1),
        /** It has been asked to give tasks back and has not confirmed yet; it stays in its epoch until then. */
        UNREVOKED_TASKS(2),
        /** It is in the target's epoch, but others have not let go of all that it shall get. */
        UNRELEASED_TASKS(3),
        /** Written by a later release. */
        UNKNOWN(127);

        private final byte code;

        State(int code) {
            this.code = (byte) code;
        }

        /** As in the log. */
        byte code() {
            return code;
        }

        static State of(byte code) {
            for (State state : values()) {
                if (state.code == code) {
                    return state;
                }
            }
            return UNKNOWN;
        }
    }

    /** Of a member that has just come. */
    static final TaskAssignment NOTHING =
            new TaskAssignment(0, -1, State.STABLE, Collections.emptyNavigableMap(), Collections.emptyNavigableMap());

    TaskAssignment {
        assigned = Collections.unmodifiableNavigableMap(new TreeMap<>(assigned));
        revoking = Collections.unmodifiableNavigableMap(new TreeMap<>(revoking));
    }

    /** The tasks that the member may have, with their roles. */
    NavigableMap<TaskId, TaskRole> roles() {
        NavigableMap<TaskId, TaskRole> roles = new TreeMap<>();
        assigned.forEach((task, grant) -> roles.put(task, grant.role()));
        return roles;
    }

    /** Every task that the member may still have, in the stronger of its roles. */
    Map<TaskId, TaskRole> held() {
        NavigableMap<TaskId, TaskRole> held = roles();
        revoking.forEach((task, grant) ->
                held.merge(task, grant.role(), (one, other) -> one.compareTo(other) <= 0 ? one : other));
        return held;
    }

    boolean settledIn(int targetEpoch) {
        return state == State.STABLE && memberEpoch == targetEpoch;
    }

    /** In this epoch, from which a late heartbeat of the current one is accepted. */
    TaskAssignment moved(int epoch, State next, Map<TaskId, Grant> has, Map<TaskId, Grant> revokes) {
        return new TaskAssignment(epoch, memberEpoch, next, new TreeMap<>(has), new TreeMap<>(revokes));
    }

    /** Of a static member that will be back: what it was giving back is free, the rest waits for it. */
    TaskAssignment parked() {
        return new TaskAssignment(
                LEAVE_GROUP_STATIC_MEMBER_EPOCH, previousEpoch, state, assigned, Collections.emptyNavigableMap());
    }

    /** Of the member that takes a parked one's place. */
    TaskAssignment taken() {
        return new TaskAssignment(0, 0, state, assigned, revoking);
    }
}
