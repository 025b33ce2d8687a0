// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.bus;

import io.tailrace.cluster.metadata.Lease;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.Standing;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a node may answer from the state of a leader. Such an answer, also an error or a duplicate, needs a
 * {@link Proof} that no successor had committed a record when the request arrived. Only committed records need none.
 *
 * <p>An instance is immutable. It holds for the requests that arrived before its evidence was collected, however long
 * their answers take.
 */
public final class Authority {

    /** Shows that the node still had its role after a request arrived. Only {@link Authority} creates proofs. */
    public static final class Proof {
        private static final Proof COMMITTED = new Proof("committed");
        private static final Proof LEASED = new Proof("leased");
        private static final Proof CONFIRMED = new Proof("confirmed");

        private final String kind;

        private Proof(String kind) {
            this.kind = kind;
        }

        @Override
        public String toString() {
            return kind;
        }
    }

    private final Standing standing;
    private final Map<PartitionKey, Integer> confirmed;

    public Authority(Standing standing) {
        this(standing, Map.of());
    }

    /** @param confirmed the leader epochs that all their witnesses have confirmed; must not change afterwards */
    public Authority(Standing standing, Map<PartitionKey, Integer> confirmed) {
        this.standing = standing;
        this.confirmed = confirmed;
    }

    /**
     * Returns the proof for the requests that arrived before an append was sent, or null if that has failed.
     *
     * @param result of an append with acks=all and a leader epoch, whose batch has no producer id
     */
    public static @Nullable Proof proveBy(Append.Result result) {
        return result.error() == Errors.NONE ? Proof.COMMITTED : null;
    }

    /**
     * Returns the proof for a leader's role, or null.
     *
     * @param appliedEpoch the leader epoch of the state from which the replica answers
     * @param mayHaveResigned true if the controller may elect a successor although the lease is valid
     */
    public @Nullable Proof prove(PartitionKey key, int appliedEpoch, boolean mayHaveResigned) {
        PartitionImage newest = key.in(standing.image()).orElse(null);
        if (hasEnded(appliedEpoch, newest)) {
            return null;
        }
        // If such a handover times out, the controller elects a successor although this leader has not resigned.
        boolean mayBeForced =
                newest != null && newest.handingOver() && newest.isDeparting(newest.leader(), standing.image());
        if (standing.isCurrent() && !mayHaveResigned && !mayBeForced) {
            return Proof.LEASED;
        }
        boolean hasNoWitness = newest != null
                && newest.leaderEpoch() == appliedEpoch
                && newest.replicas().size() == 1;
        return hasNoWitness || Objects.equals(confirmed.get(key), appliedEpoch) ? Proof.CONFIRMED : null;
    }

    /** Returns the proof for a leader outside its shard, or null. During a handover, only the shard knows whether it has resigned. */
    @Nullable
    Proof prove(LeaderClaim claim) {
        PartitionImage newest = claim.partition().in(standing.image()).orElse(null);
        return newest == null ? null : prove(claim.partition(), claim.leaderEpoch(), newest.handingOver());
    }

    /** Returns proof that the follower's role is current, or null. A departing follower gets none, because it may have left the ISR unknowingly. */
    public @Nullable Proof proveFollower(PartitionKey key, int appliedEpoch, int nodeId) {
        return isDeparting(key, nodeId) ? null : prove(key, appliedEpoch, false);
    }

    /** Returns true if the replica is {@linkplain PartitionImage#isDeparting departing}, and so sends consumers back to the leader. */
    public boolean isDeparting(PartitionKey key, int nodeId) {
        return key.in(standing.image())
                .filter(it -> it.isDeparting(nodeId, standing.image()))
                .isPresent();
    }

    private static boolean hasEnded(int epoch, @Nullable PartitionImage newest) {
        return newest != null && newest.leaderEpoch() > epoch;
    }

    /** Returns true if a leader may acknowledge records that only it has. A confirmation does not delay a successor, so it is not enough. */
    public boolean coversUncommitted(PartitionKey key, int appliedEpoch) {
        return standing.lease() == Lease.HELD
                && !hasEnded(appliedEpoch, key.in(standing.image()).orElse(null));
    }

    /** Returns true if a leader may redirect a consumer. If it has no lease, its follower probably has none, and would send the consumer back. */
    public static boolean allowsRedirect(@Nullable Proof proof) {
        return proof == Proof.LEASED;
    }

    /** Returns true if the lease proves nothing now. */
    public boolean needsWitnesses() {
        return !standing.isCurrent();
    }

    /** Returns true if a request without a proof should wait, because the lease is about to be renewed or lost. */
    public boolean isRenewing() {
        return standing.lease() == Lease.RENEWING;
    }

    /** Returns true if a leader should not wait for the controller. */
    public boolean lacksController() {
        return standing.hasLostLease();
    }

    /** Returns the authority for a request that has waited long, so that its client learns of a lost or renewed lease. */
    public Authority updated(Standing now) {
        return now.lease() == Lease.RENEWING ? this : new Authority(now, confirmed);
    }
}
