// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord.BrokerRegistered;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import io.tailrace.cluster.metadata.QuorumView;
import io.tailrace.cluster.metadata.QuorumView.Member;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** In a layout such as "aabcb", node N is in the rack of the Nth letter. A space is a node without a rack. */
class VotePlannerTest {

    private final Map<String, ClusterImage> images = new HashMap<>();

    /** Returns all ways to put 3, 5 or 6 nodes into three racks, apart from renaming the racks. */
    static List<String> layouts() {
        List<String> all = new ArrayList<>(List.of(""));
        for (int i = 0; all.get(i).length() < 6; i++) {
            for (String rack : List.of("a", "b", "c")) {
                all.add(all.get(i) + rack);
            }
        }
        List<String> layouts = all.stream()
                .filter(it -> it.length() != 4 && it.matches("a+b[ab]*c[abc]*"))
                .toList();
        assertThat(layouts).hasSize(1 + 25 + 90);
        return layouts;
    }

    @Test
    @Tag("cluster")
    void anyRackMayFailAfterEveryOrderOfJoining() {
        for (String layout : layouts()) {
            forEachOrder(nodes(layout), List.of(), order -> {
                Quorum quorum = new Quorum(layout, 3, order.getFirst());
                order.forEach(node -> quorum.join(node).settle());
                assertThat(quorum.survivesAnyRack())
                        .as("%s in the order %s", layout, order)
                        .isTrue();
            });
        }
    }

    @Test
    void anyExistingVotersAreCorrectedWithTheFewestMovesAndThenStay() {
        for (String layout : layouts()) {
            for (List<Integer> voters : subsets(layout, 3)) {
                for (int leader : voters) {
                    Quorum quorum = existing(layout, 3, voters, leader);
                    long racks = voters.stream().map(quorum::rack).distinct().count();
                    assertThat(quorum.settle()).as("%s with %s", layout, voters).isEqualTo(3 - racks);
                    assertThat(quorum.survivesAnyRack()).isTrue();
                    for (int next : List.copyOf(quorum.voters)) {
                        assertThat(quorum.elect(next).settle()).isZero();
                    }
                }
            }
        }
    }

    @Test
    void fiveVotersAreSafeOrReported() {
        for (String layout : layouts()) {
            boolean isPossible = subsets(layout, 5).stream()
                    .anyMatch(it -> existing(layout, 5, it, it.getFirst()).survivesAnyRack());
            for (List<Integer> voters : subsets(layout, 5)) {
                Quorum quorum = existing(layout, 5, voters, voters.getLast());
                quorum.settle();
                assertThat(quorum.survivesAnyRack()).as(layout).isEqualTo(isPossible);
                assertThat(quorum.warnings()).as(layout).hasSize(isPossible ? 0 : 1);
            }
        }
    }

    @Test
    void aMoveThatLostItsControllerIsFinishedAfterOperatorsHadTheirTime() {
        for (String layout : layouts()) {
            for (List<Integer> voters : subsets(layout, 4)) {
                for (int leader : voters) {
                    Quorum quorum = existing(layout, 3, voters, leader);
                    assertThat(quorum.settle()).isZero();
                    quorum.nowMs += VotePlanner.SURPLUS_TIMEOUT_MS;
                    quorum.settle();
                    assertThat(quorum.voters).hasSize(3);
                    assertThat(quorum.survivesAnyRack())
                            .as("%s with %s", layout, voters)
                            .isTrue();
                }
            }
        }
    }

    @Test
    void twoRacksKeepTheirVotersAndAreReported() {
        Quorum quorum = existing("aaabb", 3, List.of(1, 2, 4), 1);
        assertThat(quorum.settle()).isZero();
        assertThat(quorum.warnings()).singleElement().asString().startsWith("Rack a has 2 of 3 voters.");
    }

    @Test
    void aClusterWithoutRacksIsNotReportedAndKeepsASurplusVote() {
        Quorum quorum = existing("     ", 3, List.of(1, 2, 4, 5), 1);
        quorum.settle();
        quorum.nowMs += VotePlanner.SURPLUS_TIMEOUT_MS;
        assertThat(quorum.settle()).isZero();
        assertThat(quorum.warnings()).isEmpty();
    }

    @Test
    void aLeavingVoterIsReplacedFromItsRack() {
        Quorum quorum = existing("abcabc", 3, List.of(1, 2, 3), 1);
        ConfigChanged leaves =
                new ConfigChanged(ConfigTarget.broker(3), Map.of(ScalingNodes.KEY, ScalingNodes.LEAVING), List.of());
        ClusterImage changed = ImageBuilder.apply(quorum.image(), List.of(leaves));
        images.replaceAll((key, image) -> changed);
        assertThat(quorum.settle()).isOne();
        assertThat(quorum.voters).containsExactly(1, 2, 6);
    }

    @Test
    void aJoiningNodeReplacesAHigherId() {
        Quorum quorum = new Quorum("    ", 3, 2);
        List.of(2, 3, 4, 1).forEach(node -> quorum.join(node).settle());
        assertThat(quorum.voters).containsExactly(1, 2, 3);
    }

    @Test
    void aVoteThatAnOperatorHasTakenGoesToNoLowerId() {
        Quorum quorum = new Quorum("     ", 3, 2);
        List.of(2, 1, 3, 4, 5).forEach(node -> quorum.join(node).settle());
        quorum.voters.add(5);
        assertThat(quorum.settle()).isZero();
        quorum.voters.remove(1);
        assertThat(quorum.settle()).isZero();
    }

    @Test
    void aRemovedControllerIsNoNewcomerToAnEarlierController() {
        Quorum quorum = new Quorum("    ", 3, 2);
        quorum.join(2).settle();
        quorum.join(1).join(3).join(4);
        // Node 1 leads for a term, in which an operator gives its vote to node 4.
        quorum.voters.add(4);
        quorum.voters.remove(1);
        quorum.term += 2;
        assertThat(quorum.settle()).isZero();
    }

    private Quorum existing(String layout, int maxVoters, List<Integer> voters, int leader) {
        Quorum quorum = new Quorum(layout, maxVoters, leader);
        quorum.members.addAll(nodes(layout));
        quorum.voters.addAll(voters);
        return quorum;
    }

    private static List<Integer> nodes(String layout) {
        return IntStream.rangeClosed(1, layout.length()).boxed().toList();
    }

    private static List<List<Integer>> subsets(String layout, int size) {
        return IntStream.range(0, 1 << layout.length())
                .filter(bits -> Integer.bitCount(bits) == size)
                .mapToObj(bits -> nodes(layout).stream()
                        .filter(node -> (bits >> (node - 1) & 1) == 1)
                        .toList())
                .toList();
    }

    private static void forEachOrder(List<Integer> nodes, List<Integer> start, Consumer<List<Integer>> action) {
        if (start.size() == nodes.size()) {
            action.accept(start);
        }
        for (int node : nodes) {
            if (!start.contains(node)) {
                List<Integer> longer = new ArrayList<>(start);
                longer.add(node);
                forEachOrder(nodes, longer, action);
            }
        }
    }

    /** The members of a metadata log, which admits the first nodes as voters. */
    private final class Quorum {
        final NavigableSet<Integer> members = new TreeSet<>();
        final NavigableSet<Integer> voters = new TreeSet<>();
        long term;
        long nowMs;

        private final String layout;
        private final int maxVoters;
        private VotePlanner planner;
        private int leader;

        Quorum(String layout, int maxVoters, int leader) {
            this.layout = layout;
            this.maxVoters = maxVoters;
            this.leader = leader;
            this.planner = new VotePlanner(maxVoters);
        }

        Quorum join(int node) {
            members.add(node);
            if (voters.size() < maxVoters) {
                voters.add(node);
            }
            return this;
        }

        Quorum elect(int node) {
            term++;
            leader = node;
            planner = new VotePlanner(maxVoters);
            return this;
        }

        /** Applies moves until none is needed, and returns their number. */
        int settle() {
            for (int moves = 0; moves < 10; moves++) {
                List<Integer> observers =
                        members.stream().filter(it -> !voters.contains(it)).toList();
                QuorumView view = new QuorumView(leader, term, 0, described(voters), described(observers));
                Optional<VoteMove> move = planner.next(view, image(), Set.of(), nowMs);
                if (move.isEmpty()) {
                    return moves;
                }
                move.get().to().ifPresent(voters::add);
                voters.remove(move.get().from());
                assertThat(voters.contains(leader)).as("the leader votes").isTrue();
            }
            throw new AssertionError("the votes keep moving in " + layout);
        }

        boolean survivesAnyRack() {
            return layout.chars()
                    .allMatch(dead ->
                            2 * voters.stream().filter(it -> rack(it) != dead).count() > voters.size());
        }

        List<String> warnings() {
            return RackSpread.racks(image()).warnings(List.copyOf(voters), 0);
        }

        char rack(int node) {
            return layout.charAt(node - 1);
        }

        ClusterImage image() {
            return images.computeIfAbsent(layout + members, key -> {
                ImageBuilder builder = ImageBuilder.from(ClusterImage.empty(""));
                for (int node : members) {
                    Optional<String> rack = Optional.of("" + rack(node)).filter(it -> !it.isBlank());
                    builder.apply(new BrokerRegistered(node, node, new Uuid(1, node), List.of(), rack, false));
                }
                return builder.build();
            });
        }

        private static List<Member> described(Collection<Integer> nodes) {
            return nodes.stream().map(it -> new Member(it, "", 0, 0)).toList();
        }
    }
}
