// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

/** The role in which a member has a task. A member has each task in one role only. */
enum TaskRole {
    /** Processes the task's topics and commits their offsets. */
    ACTIVE,
    /** Keeps a copy of the task's state. */
    STANDBY,
    /** Makes a copy of the task's state, to take the task over. */
    WARMUP
}
