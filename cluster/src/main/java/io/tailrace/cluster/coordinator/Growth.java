// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

/** What a request would add to the memory of a coordinator. A node that is short of memory rejects requests by it. */
public enum Growth {
    /** Nothing that lasts. The request is always served. */
    NONE,
    /** A member or an offset of an existing group. */
    WITHIN_ENTRY,
    /** A group, a transactional id or a share partition. */
    NEW_ENTRY
}
