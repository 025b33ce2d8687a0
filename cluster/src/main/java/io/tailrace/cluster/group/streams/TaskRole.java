// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

/** What a member does with a task. It has each of its tasks in one role. */
enum TaskRole {
    /** Reads the task's topics, and commits how far it is. */
    ACTIVE,
    /** Keeps a copy of the task's state. */
    STANDBY,
    /** Makes a copy of the task's state, to take the task over. */
    WARMUP
}
