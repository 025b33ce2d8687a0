// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class PlacementTest {

    private static List<BrokerImage> nodes(int count, int racks, int fenced) {
        List<BrokerImage> nodes = new ArrayList<>();
        for (int id = 0; id < count; id++) {
            Optional<String> rack = racks == 0 ? Optional.empty() : Optional.of("r" + id % racks);
            nodes.add(new BrokerImage(id, 1, Uuid.ZERO_UUID, List.of(), rack, id < fenced, false));
        }
        return nodes;
    }

    @Test
    void keepsEveryPromiseForAllSmallClusters() {
        for (int count = 1; count <= 7; count++) {
            for (int racks = 0; racks <= count; racks++) {
                for (int fenced = 0; fenced < count; fenced++) {
                    for (int factor = 1; factor <= count; factor++) {
                        for (int seed = 0; seed < 3; seed++) {
                            check(nodes(count, racks, fenced), racks, fenced, factor, new Uuid(seed * 31L, seed));
                        }
                    }
                }
            }
        }
    }

    private static void check(List<BrokerImage> nodes, int racks, int fenced, int factor, Uuid topic) {
        String given = nodes.size() + " nodes, " + racks + " racks, " + fenced + " fenced, factor " + factor;
        Placement placement = Placement.among(nodes);
        int usable = nodes.size() - fenced;
        Map<Integer, Integer> leaders = new HashMap<>();
        Set<String> usableRacks = new HashSet<>();
        nodes.stream()
                .filter(it -> !it.fenced())
                .forEach(it -> usableRacks.add(it.rack().orElse("")));
        for (List<Integer> replicas : placement.replicas(topic, List.of(), 4 * usable, factor)) {
            assertThat(replicas).as(given).hasSize(factor).doesNotHaveDuplicates();
            assertThat(nodes.get(replicas.get(0)).fenced()).as(given).isFalse();
            leaders.merge(replicas.get(0), 1, Integer::sum);
            if (fenced == 0) {
                long spread = replicas.stream()
                        .map(id -> nodes.get(id).rack().orElse(""))
                        .distinct()
                        .count();
                assertThat(spread).as(given).isEqualTo(Math.min(factor, usableRacks.size()));
            }
        }
        assertThat(leaders).as(given).hasSize(usable);
        assertThat(leaders.values()).as(given).allMatch(it -> it == 4);
        assertThat(Placement.among(nodes).replicas(topic, List.of(), 3, factor))
                .isEqualTo(placement.replicas(topic, List.of(), 3, factor));
    }

    @Test
    void givesEachNodeNearlyAsManyReplicasOfATopicAsAnyOther() {
        for (int count = 1; count <= 12; count++) {
            for (int factor = 1; factor <= Math.min(count, 4); factor++) {
                for (int partitions = 1; partitions <= 3 * count; partitions++) {
                    for (int racks : count % 3 == 0 ? List.of(1, 3, count) : List.of(1, count)) {
                        checkEven(count, racks, factor, partitions, 0);
                        checkEven(count, racks, factor, partitions, partitions / 2);
                    }
                }
            }
        }
    }

    /** @param before how many of the partitions the topic has already when the others come */
    private static void checkEven(int count, int racks, int factor, int partitions, int before) {
        Placement placement = Placement.among(nodes(count, racks, 0));
        List<PartitionImage> all = new ArrayList<>();
        for (int more : new int[] {before, partitions - before}) {
            for (List<Integer> replicas : placement.replicas(new Uuid(partitions, 7), List.copyOf(all), more, factor)) {
                all.add(PartitionImage.created(all.size(), replicas));
            }
        }
        int[] leaders = new int[count];
        int[] replicas = new int[count];
        for (PartitionImage partition : all) {
            leaders[partition.leader()]++;
            partition.replicas().forEach(node -> replicas[node]++);
        }
        for (int[] shares : List.of(leaders, replicas)) {
            assertThat(Arrays.stream(shares).max().orElseThrow()
                            - Arrays.stream(shares).min().orElseThrow())
                    .as("%d nodes, %d racks, factor %d: %s", count, racks, factor, Arrays.toString(shares))
                    .isLessThanOrEqualTo(shares == leaders ? 1 : 2);
        }
    }

    @Test
    void startsDifferentTopicsOnDifferentNodes() {
        TopicIds ids = new TopicIds(new TopicIds.Seed(1, 2));
        Set<Integer> first = new HashSet<>();
        for (int i = 0; i < 100; i++) {
            first.add(Placement.among(nodes(5, 0, 0))
                    .replicas(ids.next(), List.of(), 1, 1)
                    .getFirst()
                    .getFirst());
        }
        assertThat(first).hasSize(5);
    }

    @Test
    void spreadsTheFollowersOfOneLeaderOverAllOthers() {
        Placement placement = Placement.among(nodes(5, 0, 0));
        Map<Integer, Set<Integer>> followers = new HashMap<>();
        for (List<Integer> replicas : placement.replicas(Uuid.ZERO_UUID, List.of(), 20, 2)) {
            followers.computeIfAbsent(replicas.get(0), any -> new HashSet<>()).add(replicas.get(1));
        }
        assertThat(followers.values()).allMatch(it -> it.size() == 4);
    }
}
