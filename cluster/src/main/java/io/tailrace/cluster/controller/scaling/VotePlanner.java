// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.QuorumView;
import io.tailrace.cluster.metadata.QuorumView.Member;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Follows the metadata quorum while this node leads it, so that a {@link VoteMove} does not undo an operator's change. */
public final class VotePlanner {

    /** How long a surplus vote stays. An operator who has added a voter usually removes another within this time. */
    static final long SURPLUS_TIMEOUT_MS = 5 * 60_000;

    private final int maxVoters;

    /**
     * The members that are no newcomers: those that have had a vote or were offered one, and those that were present
     * when the term began or an operator last chose the voters.
     */
    private final Set<Integer> settled = new HashSet<>();

    private QuorumView previous = new QuorumView(-1, -1, 0, List.of(), List.of());
    private Optional<VoteMove> previousMove = Optional.empty();
    private long votersChangedMs;

    /** @param maxVoters the target number of voters */
    public VotePlanner(int maxVoters) {
        this.maxVoters = maxVoters;
    }

    /**
     * Returns the next change of the voters, or empty if none is needed. Call it on the leader, while no move is
     * running.
     *
     * @param stopping the nodes that are waiting for permission to shut down
     */
    public Optional<VoteMove> next(QuorumView quorum, ClusterImage image, Set<Integer> stopping, long nowMs) {
        List<Integer> voters = quorum.voterIds();
        Set<Integer> observers = observers(quorum);
        boolean isNewTerm = quorum.term() != previous.term();
        if (isNewTerm || wasChangedByOperator(voters, observers)) {
            settled.clear();
            settled.addAll(observers);
        }
        settled.addAll(voters);
        if (isNewTerm || !voters.equals(previous.voterIds())) {
            votersChangedMs = nowMs;
        }
        Set<Integer> newcomers = new HashSet<>(observers);
        newcomers.removeAll(settled);
        Optional<VoteMove> move = VoteMove.next(quorum, image, newcomers, stopping, maxVoters);
        if (move.isEmpty() && nowMs - votersChangedMs >= SURPLUS_TIMEOUT_MS) {
            move = VoteMove.surplus(quorum, image, maxVoters);
        }
        move.ifPresent(it -> it.to().ifPresent(settled::add));
        previous = quorum;
        previousMove = move;
        return move;
    }

    /** Returns true if a member has changed its role since the last call, other than by the planned move. */
    private boolean wasChangedByOperator(List<Integer> voters, Set<Integer> observers) {
        Set<Integer> changed = observers(previous);
        changed.retainAll(voters);
        previous.voterIds().stream().filter(observers::contains).forEach(changed::add);
        previousMove.ifPresent(move -> {
            changed.remove(move.from());
            move.to().ifPresent(changed::remove);
        });
        return !changed.isEmpty();
    }

    private static Set<Integer> observers(QuorumView quorum) {
        return new HashSet<>(quorum.observers().stream().map(Member::nodeId).toList());
    }
}
