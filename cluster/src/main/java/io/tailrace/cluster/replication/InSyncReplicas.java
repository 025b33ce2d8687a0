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
 * <p>Earlier releases could list an ISR member as <em>late</em> in the metadata, which means that it may not have
 * synced all committed records. Such a replica does not count towards {@code min.insync.replicas} until the controller
 * has cleared that list.
 */
final class InSyncReplicas {

    private final List<Integer> committed;
    private @Nullable List<Integer> proposed;

    /** The broker epoch in which the replica that the pending proposal adds has caught up. */
    private long joiningBrokerEpoch = -1;

    private final List<Integer> late;

    /**
     * The ISR members that the pending proposal lists as late, that is, as possibly not having synced all committed
     * records. Equal to {@link #late} if no proposal clears that list.
     */
    private List<Integer> proposedLate;

    /**
     * @param committed the ISR in the metadata log
     * @param late the members of {@code committed} that an earlier release has listed as possibly not having synced all
     *     committed records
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

    /**
     * Returns true if the node is in the committed ISR or in the proposed one, so that the controller may regard it as
     * in sync.
     */
    boolean isInMaximalIsr(int nodeId) {
        return committed.contains(nodeId) || (proposed != null && proposed.contains(nodeId));
    }

    boolean isBelow(int minimum) {
        return committed.size() < minimum;
    }

    /** Returns true if fewer replicas than the minimum are known to have every committed record on disk. */
    boolean hasFewerSyncedThan(int minimum) {
        return committed.size() - late.size() < minimum;
    }

    List<Integer> proposedLate() {
        return proposedLate;
    }

    void proposeUnchanged() {
        proposed = committed;
    }

    boolean proposesUnchanged() {
        return committed.equals(proposed) && proposedLate.equals(late);
    }

    void proposeNoneLate() {
        proposed = committed;
        proposedLate = List.of();
    }

    boolean isJoining(int nodeId) {
        return isInMaximalIsr(nodeId) && !committed.contains(nodeId);
    }

    long joiningBrokerEpoch() {
        return joiningBrokerEpoch;
    }

    void proposeWith(int nodeId, long brokerEpoch) {
        joiningBrokerEpoch = brokerEpoch;
        proposed = Stream.concat(committed.stream(), Stream.of(nodeId)).toList();
    }

    void proposeWithout(List<Integer> nodeIds) {
        proposed = committed.stream().filter(it -> !nodeIds.contains(it)).toList();
    }

    /** Drops the proposal, when it can no longer change the ISR. */
    void drop() {
        proposed = null;
        proposedLate = late;
    }
}
