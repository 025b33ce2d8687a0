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
 * The next change of the metadata log's voters: one node gives up its vote, and usually another gets it.
 *
 * <p>Nodes that leave or are lost hand their votes to nodes that stay. A node that joins takes the vote of one with a
 * higher id: container platforms remove the highest ones first. A node that stops hands over its vote if the log would
 * have no majority without it. Votes that an operator gave stay where they are otherwise.
 *
 * @param to the node that gets a vote; empty if only {@code from} loses its own
 */
public record VoteMove(OptionalInt to, int from) {

    /** A node gets no vote if the leader has not heard from it for this long. */
    private static final long SILENCE_MS = 5_000;

    /**
     * @param newcomers nodes that have joined since this node leads the log
     * @param stopping nodes that wait until they may stop
     * @param maxVoters the target number of voters
     */
    public static Optional<VoteMove> next(
            QuorumView quorum, ClusterImage image, Set<Integer> newcomers, Set<Integer> stopping, int maxVoters) {
        List<Integer> voters = quorum.voters().stream().map(Member::nodeId).toList();
        List<Integer> candidates = quorum.observers().stream()
                .filter(it -> it.silentMs() >= 0 && it.silentMs() < SILENCE_MS)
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
