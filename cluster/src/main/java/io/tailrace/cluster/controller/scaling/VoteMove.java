// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.controller.BrokerChanges;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.QuorumView;
import io.tailrace.cluster.metadata.QuorumView.Member;
import io.tailrace.protocol.Racks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The next automatic change of the metadata quorum: one voter becomes an observer, and usually an observer becomes a
 * voter in its place.
 *
 * <p>The first rule that applies decides:
 *
 * <ol>
 *   <li>A voter that leaves the cluster or is lost is replaced by a node that stays.
 *   <li>A voter that shuts down is replaced if the quorum would have no majority without it.
 *   <li>A vote leaves a rack whose loss would leave no majority, if the racks allow a safe choice.
 *   <li>A joining node replaces a voter with a higher id, because container platforms remove the highest ids first when
 *       they scale down. This never concentrates the votes in a rack.
 * </ol>
 *
 * A vote goes to the rack with the fewest voters, and there to the lowest id. Otherwise the voters that an operator has
 * chosen are left alone.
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
     * @param newcomers the observers that have just joined the cluster
     * @param stopping the nodes that are waiting for permission to shut down
     * @param maxVoters the target number of voters
     */
    static Optional<VoteMove> next(
            QuorumView quorum, ClusterImage image, Set<Integer> newcomers, Set<Integer> stopping, int maxVoters) {
        List<Integer> voters = quorum.voterIds();
        List<Integer> candidates = quorum.observers().stream()
                .filter(it -> it.silentMs() >= 0 && it.silentMs() < MAX_SILENCE_MS)
                .map(Member::nodeId)
                .filter(it -> BrokerChanges.isActive(it, image)
                        && ScalingNodes.isStaying(it, image)
                        && !stopping.contains(it))
                .sorted()
                .toList();
        Racks racks = RackSpread.racks(image);
        Optional<Integer> leaving = voters.stream()
                .filter(it -> !ScalingNodes.isStaying(it, image))
                .min(Comparator.comparing((Integer it) -> it == quorum.leaderId()));
        if (leaving.isPresent()) {
            List<Integer> staying = voters.stream()
                    .filter(it -> ScalingNodes.isStaying(it, image))
                    .toList();
            boolean replaced = staying.size() < maxVoters && !candidates.isEmpty();
            return voters.size() == 1 && !replaced
                    ? Optional.empty()
                    : Optional.of(new VoteMove(
                            replaced ? best(candidates, staying, racks) : OptionalInt.empty(), leaving.get()));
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
                    .map(from -> new VoteMove(best(candidates, without(voters, from), racks), from));
        }
        // An even number above the target is halfway through a replacement, by an operator or an earlier controller.
        boolean isHalfway = voters.size() > maxVoters && voters.size() % 2 == 0;
        if (!isHalfway
                && racks.areVotersAtRisk(voters)
                && allowSafety(racks, Stream.concat(voters.stream(), candidates.stream()), voters.size())) {
            return crowded(quorum, voters, image, racks)
                    .map(from -> new VoteMove(best(candidates, without(voters, from), racks), from));
        }
        return toLowerId(
                voters,
                quorum.leaderId(),
                candidates.stream().filter(newcomers::contains).toList(),
                racks);
    }

    /**
     * Returns the removal of a vote beyond {@code maxVoters} if the voters are at risk. A move leaves such a vote behind
     * if its controller fails between the promotion and the demotion.
     */
    static Optional<VoteMove> surplus(QuorumView quorum, ClusterImage image, int maxVoters) {
        List<Integer> voters = quorum.voterIds();
        Racks racks = RackSpread.racks(image);
        boolean areAllActive = voters.stream().allMatch(it -> BrokerChanges.isActive(it, image));
        Stream<Integer> staying = image.brokers().keySet().stream().filter(it -> ScalingNodes.isStaying(it, image));
        return voters.size() > maxVoters
                        && areAllActive
                        && racks.areVotersAtRisk(voters)
                        && allowSafety(racks, staying, maxVoters)
                ? crowded(quorum, voters, image, racks).map(from -> new VoteMove(OptionalInt.empty(), from))
                : Optional.empty();
    }

    /** Returns true if {@code count} voters can be chosen from the nodes so that any one rack may fail. */
    private static boolean allowSafety(Racks racks, Stream<Integer> nodes, int count) {
        List<Integer> chosen = new ArrayList<>();
        for (int node : nodes.toList()) {
            if (racks.countBeside(node, chosen) < Racks.maxVotersInOneRack(count)) {
                chosen.add(node);
            }
        }
        return chosen.size() >= count;
    }

    /** Returns a voter of the rack with the most voters. It is not the leader, so the move needs no election. */
    private static Optional<Integer> crowded(QuorumView quorum, List<Integer> voters, ClusterImage image, Racks racks) {
        return voters.stream()
                .filter(it -> it != quorum.leaderId())
                .max(Comparator.<Integer>comparingInt(it -> racks.countBeside(it, voters))
                        .thenComparing(it -> !BrokerChanges.isActive(it, image))
                        .thenComparing(Comparator.naturalOrder()));
    }

    private static Optional<VoteMove> toLowerId(
            List<Integer> voters, int leader, List<Integer> newcomers, Racks racks) {
        int maxInOneRack = racks.maxInOneRack(voters);
        for (int to : newcomers) {
            Optional<Integer> from = voters.stream()
                    .filter(it -> it != leader && it > to)
                    .filter(it -> !racks.areUsed() || racks.countBeside(to, without(voters, it)) < maxInOneRack)
                    .max(Comparator.naturalOrder());
            if (from.isPresent()) {
                return Optional.of(new VoteMove(OptionalInt.of(to), from.get()));
            }
        }
        return Optional.empty();
    }

    /** Returns the candidate whose rack has the fewest of the given voters. */
    private static OptionalInt best(List<Integer> candidates, List<Integer> voters, Racks racks) {
        return OptionalInt.of(Collections.min(
                candidates,
                Comparator.<Integer>comparingInt(it -> racks.countBeside(it, voters))
                        .thenComparing(Comparator.naturalOrder())));
    }

    private static List<Integer> without(List<Integer> voters, int node) {
        return voters.stream().filter(it -> it != node).toList();
    }
}
