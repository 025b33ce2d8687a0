// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The leader's view of the ISR: the set that the controller has committed, and a pending proposal.
 *
 * <p>While a proposal is in flight the controller may or may not have accepted it, and may elect from either. So the
 * <em>maximal</em> set counts, the union of both: a record is committed when all of these have it (KIP-497). The next
 * proposal waits for the outcome of the last one.
 *
 * <p>A leader of an earlier release may have listed replicas as late. They count as synced copies only when the controller has
 * emptied that list.
 */
final class InSyncReplicas {

    private final List<Integer> committed;
    private @Nullable List<Integer> proposed;

    private final List<Integer> late;

    /** Equal to {@link #late} unless a pending proposal changes it. */
    private List<Integer> proposedLate;

    /**
     * @param late a subset of {@code committed}
     */
    InSyncReplicas(List<Integer> committed, List<Integer> late) {
        this.committed = List.copyOf(committed);
        this.late = late;
        this.proposedLate = late;
    }

    List<Integer> committed() {
        return committed;
    }

    /** Returns the pending proposal, or null. */
    @Nullable
    List<Integer> proposed() {
        return proposed;
    }

    boolean isPending() {
        return proposed != null;
    }

    /** Returns true if the controller may count this node as in sync. */
    boolean mayHold(int nodeId) {
        return committed.contains(nodeId) || (proposed != null && proposed.contains(nodeId));
    }

    boolean isBelow(int minimum) {
        return committed.size() < minimum;
    }

    /** Returns true if fewer replicas than the minimum are known to have every committed record on disk. */
    boolean hasFewerDisksThan(int minimum) {
        return committed.size() - late.size() < minimum;
    }

    List<Integer> proposedLate() {
        return proposedLate;
    }

    void proposeNoneLate() {
        proposed = committed;
        proposedLate = List.of();
    }

    void proposeWith(int nodeId) {
        proposed = Stream.concat(committed.stream(), Stream.of(nodeId)).toList();
    }

    void proposeWithout(List<Integer> nodeIds) {
        proposed = committed.stream().filter(it -> !nodeIds.contains(it)).toList();
    }

    /** Drops the proposal, after the controller has definitely rejected it. */
    void drop() {
        proposed = null;
        proposedLate = late;
    }
}
