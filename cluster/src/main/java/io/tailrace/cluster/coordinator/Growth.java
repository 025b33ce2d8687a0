// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

/**
 * How a request would grow the state of a coordinator. A node that is short of memory uses this to decide which
 * requests to reject.
 */
public enum Growth {
    /** The request adds no lasting state, and is always served. */
    NONE,
    /** The request adds a member or an offset to an existing group. */
    WITHIN_ENTRY,
    /** The request adds a group, a transactional id or a share partition. */
    NEW_ENTRY
}
