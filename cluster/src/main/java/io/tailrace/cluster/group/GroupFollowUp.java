// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

/**
 * A value that a group protocol ({@link GroupKind}) registers with a write. The protocol gets it back in a callback
 * when the written records are durable or rejected.
 */
public interface GroupFollowUp {}
