// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

/**
 * A task assigned to a member.
 *
 * @param since the member epoch in which the member got the task in this role; a commit with an older epoch is from a
 *     former owner
 */
record Grant(TaskRole role, int since) {}
