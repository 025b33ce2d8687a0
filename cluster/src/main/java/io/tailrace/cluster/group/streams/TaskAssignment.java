// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import static org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;

import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The current assignment of a member. Immutable.
 *
 * @param memberEpoch the epoch expected in the member's next heartbeat
 * @param previousEpoch also accepted, because the last response may have been lost
 * @param assigned the tasks that the member may own
 * @param revoking the tasks to revoke, in the role that the member gives up; no other member gets them before it has
 *     done so
 */
record TaskAssignment(
        int memberEpoch,
        int previousEpoch,
        State state,
        NavigableMap<TaskId, Grant> assigned,
        NavigableMap<TaskId, Grant> revoking) {

    /** The member's progress towards the target assignment. */
    enum State {
        /** The member has the target assignment of its epoch. */
        STABLE(1),
        /** The member must revoke tasks, and stays in its epoch until it confirms that. */
        UNREVOKED_TASKS(2),
        /** The member has the target epoch, but waits for other members to release some of its tasks. */
        UNRELEASED_TASKS(3),
        /** A state that a later release wrote and that this one does not know. */
        UNKNOWN(127);

        private final byte code;

        State(int code) {
            this.code = (byte) code;
        }

        /** Returns the code in the log record. */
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

    /** The empty assignment of a new member. */
    static final TaskAssignment NOTHING =
            new TaskAssignment(0, -1, State.STABLE, Collections.emptyNavigableMap(), Collections.emptyNavigableMap());

    TaskAssignment {
        assigned = Collections.unmodifiableNavigableMap(new TreeMap<>(assigned));
        revoking = Collections.unmodifiableNavigableMap(new TreeMap<>(revoking));
    }

    /** Returns the tasks that the member may have, with their roles. */
    NavigableMap<TaskId, TaskRole> roles() {
        NavigableMap<TaskId, TaskRole> roles = new TreeMap<>();
        assigned.forEach((task, grant) -> roles.put(task, grant.role()));
        return roles;
    }

    /**
     * Returns the assigned tasks and those being revoked. A task that is in both gets the more active of its two roles,
     * in the order active, standby, warm-up.
     */
    Map<TaskId, TaskRole> held() {
        NavigableMap<TaskId, TaskRole> held = roles();
        revoking.forEach((task, grant) ->
                held.merge(task, grant.role(), (one, other) -> one.compareTo(other) <= 0 ? one : other));
        return held;
    }

    boolean settledIn(int targetEpoch) {
        return state == State.STABLE && memberEpoch == targetEpoch;
    }

    /**
     * Returns the next assignment. The current epoch becomes the previous epoch, which late heartbeats may still use.
     */
    TaskAssignment moved(int epoch, State next, Map<TaskId, Grant> has, Map<TaskId, Grant> revokes) {
        return new TaskAssignment(epoch, memberEpoch, next, new TreeMap<>(has), new TreeMap<>(revokes));
    }

    /**
     * Returns the assignment of a static member that has left temporarily. It keeps its tasks, except those being
     * revoked.
     */
    TaskAssignment parked() {
        return new TaskAssignment(
                LEAVE_GROUP_STATIC_MEMBER_EPOCH, previousEpoch, state, assigned, Collections.emptyNavigableMap());
    }

    /** Returns the assignment for the member that replaces a static member which has left temporarily. */
    TaskAssignment taken() {
        return new TaskAssignment(0, 0, state, assigned, revoking);
    }
}
