// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

/** The member's progress towards the target assignment. */
enum MemberState {
    /** The member has the target assignment of its epoch. */
    STABLE(0),
    /** The member must revoke partitions, and stays in its epoch until it confirms that. */
    UNREVOKED_PARTITIONS(1),
    /** The member has the target epoch, but waits for other members to release some of its partitions. */
    UNRELEASED_PARTITIONS(2),
    /** A state that a later release wrote and that this one does not know. */
    UNKNOWN(127);

    private final byte code;

    MemberState(int code) {
        this.code = (byte) code;
    }

    /** Returns the code in the log record. */
    byte code() {
        return code;
    }

    static MemberState of(byte code) {
        for (MemberState state : values()) {
            if (state.code == code) {
                return state;
            }
        }
        return UNKNOWN;
    }
}
