// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

/**
 * A node's assurance that it has not been replaced: the controller fences no running node whose lease is held.
 *
 * <p>Without its lease, a node may be a stale leader or coordinator. It then acknowledges only committed records, and
 * gives no answer that means that nothing newer exists. Implementations are thread-safe and cheap.
 */
@FunctionalInterface
public interface Lease {

    /** Returns true while the lease is valid. A single node always holds it. */
    boolean isHeld();

    /**
     * Returns true if a leader may acknowledge records that only it has. A demoted node may not, although it holds its
     * lease, because a cluster with a node of an earlier release moves its leaderships without a handover.
     */
    default boolean coversUncommitted() {
        return isHeld();
    }

    /**
     * Returns true if the lease has been expired for longer than a renewal takes after a short pause. The node should
     * then send its clients to other nodes.
     */
    default boolean isLost() {
        return !isHeld();
    }
}
