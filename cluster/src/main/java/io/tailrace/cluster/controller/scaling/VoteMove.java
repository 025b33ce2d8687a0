// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.controller.BrokerChanges;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.QuorumView;
import io.tailrace.cluster.metadata.QuorumView.Member;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The next automatic change of the metadata quorum: one voter becomes an observer, and usually an observer becomes a
 * voter in its place.
 *
 * <p>Voters that leave the cluster or are lost are replaced by nodes that stay. A joining node replaces a voter with a
 * higher id, because container platforms remove the highest ids first when they scale down. A voter that shuts down is
 * replaced if the quorum would have no majority without it. Otherwise the voters that an operator has chosen are left
 * alone.
 *
 * @param to the node that becomes a voter; empty if there is no replacement
 * @param from the voter that becomes an observer
 */
public record VoteMove(OptionalInt to, int from) {

    /** An observer is not promoted to a voter if the leader has not heard from it for this long. */
    private static final long MAX_SILENCE_MS = 5_000;

    /**
     * Returns the next change of the metadata quorum's voters, or empty if none is needed.
     *
     * @param newcomers the nodes that have joined the cluster since this node became the leader of the metadata log
     * @param stopping the nodes that are waiting for permission to shut down
     * @param maxVoters the target number of voters
     */
    public static Optional<VoteMove> next(
            QuorumView quorum, ClusterImage image, Set<Integer> newcomers, Set<Integer> stopping, int maxVoters) {
        List<Integer> voters = quorum.voters().stream().map(Member::nodeId).toList();
        List<Integer> candidates = quorum.observers().stream()
                .filter(it -> it.silentMs() >= 0 && it.silentMs() < MAX_SILENCE_MS)
                .map(Member::nodeId)
                .filter(it -> BrokerChanges.isActive(it, image)
                        && ScalingNodes.isStaying(it, image)
                        && !stopping.contains(it))
                .sorted()
                .toList();
        Optional<Integer> leaving = voters.stream()
                .filter(it -> !ScalingNodes.isStaying(it, image))
                .min(Comparator.comparing((Integer it) -> it == quorum.leaderId()));
        if (leaving.isPresent()) {
            long staying = voters.stream()
                    .filter(it -> ScalingNodes.isStaying(it, image))
                    .count();
            boolean replaced = staying < maxVoters && !candidates.isEmpty();
            return voters.size() == 1 && !replaced
                    ? Optional.empty()
                    : Optional.of(new VoteMove(
                            replaced ? OptionalInt.of(candidates.getFirst()) : OptionalInt.empty(), leaving.get()));
        }
        long steady = voters.stream()
                .filter(it -> BrokerChanges.isActive(it, image) && !stopping.contains(it))
                .count();
        if (steady <= voters.size() / 2
                && !candidates.isEmpty()
                && voters.stream().anyMatch(stopping::contains)) {
            return voters.stream()
                    .filter(it -> !BrokerChanges.isActive(it, image) || stopping.contains(it))
                    .min(Comparator.comparing((Integer it) -> BrokerChanges.isActive(it, image))
                            .thenComparing(it -> it == quorum.leaderId()))
                    .map(from -> new VoteMove(OptionalInt.of(candidates.getFirst()), from));
        }
        return voters.stream()
                .filter(it -> it != quorum.leaderId())
                .max(Comparator.naturalOrder())
                .flatMap(highest -> candidates.stream()
                        .filter(it -> it < highest && newcomers.contains(it))
                        .findFirst()
                        .map(it -> new VoteMove(OptionalInt.of(it), highest)));
    }
}
