// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

/**
 * The state of a node's assurance that it has not been replaced: the controller fences no running node whose lease is held.
 *
 * <p>A lease says nothing about a partition without the metadata that it covers, so request paths use {@link Standing}.
 */
public enum Lease {
    /** The lease is valid. A single node always holds it. */
    HELD,
    /** The lease is valid, but the controller may move the node's leaderships even if it does not resign. */
    DEMOTED,
    /** The lease has ended no longer ago than a renewal takes after a short pause. */
    RENEWING,
    /** The lease is lost, and so are those of most nodes. */
    LOST_BY_MOST,
    /** The lease is lost, and other nodes may have theirs. */
    LOST
}
