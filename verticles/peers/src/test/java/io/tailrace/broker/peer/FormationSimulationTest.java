// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.peer.FormationVote.Response;
import io.tailrace.broker.peer.FormationVote.Round;
import io.tailrace.broker.peer.FormationVote.Verdict;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Nodes are added, start, crash, get cut off and lose their disks at random, while greetings interleave and get lost. A cluster
 * may begin only when no disk of an earlier one is left.
 */
@Tag("slow")
class FormationSimulationTest {

    private static final int SEEDS = 400;
    private static final int STEPS = 3_000;
    private static final int OUTAGES = 6;
    private static final List<PeerAddress> NAME = List.of(new PeerAddress("nodes", 9192));

    /** How the nodes are configured. */
    enum Discovery {
        /** Each node is listed, and has any id. */
        LIST,
        /** One name, and {@code cluster.begin.nodes} counts all nodes. */
        NAME,
        /**
         * One name. Nodes are added at any time, and the last is removed when it has no data. A node that starts counts those
         * that exist, as a pod of the Helm chart counts the claims; a node that runs keeps its old number.
         */
        GROWN,
        /** One name. When a cluster has begun, nodes are added, and {@code cluster.begin.nodes} becomes -1. */
        CLOSED,
        /**
         * One name, and nodes beyond {@code cluster.begin.nodes}. Founders that lose all their disks while the others are away
         * cannot tell that from the first start, so only the founders' disks prevent a second cluster.
         */
        NAME_WITH_FURTHER_NODES
    }

    @ParameterizedTest
    @EnumSource
    void noClusterBeginsBesideAnother(Discovery discovery) {
        int begunAgain = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Simulation simulation = new Simulation(discovery, seed, 5);
            simulation.runWithFaults();
            simulation.runWithoutFaults();
            begunAgain += simulation.clusters > 1 ? 1 : 0;
        }
        assertThat(begunAgain)
                .as("runs that lost every disk and began again")
                .isBetween(discovery == Discovery.CLOSED ? 0 : 1, discovery == Discovery.CLOSED ? 0 : SEEDS - 1);
    }

    /** An outdated number matters only after several outages in a certain order, so this takes many short runs. */
    @Test
    @Tag("cluster")
    void noClusterBeginsBesideNodesThatWereAddedBetweenOutages() {
        for (int seed = 0; seed < 10_000; seed++) {
            new Simulation(Discovery.GROWN, seed, 2).runWithOutages();
        }
    }

    private static final class Node {
        final int id;
        final PeerAddress address;

        /** The cluster id on the disk, and in the memory of the process; empty for none. */
        String stored = "";

        String known = "";

        /** Null while no process runs. */
        @Nullable
        FormationVote vote;

        /** Nodes that are cut off reach only each other. */
        boolean isCutOff;

        boolean begins;
        boolean candidate;
        long roundStartMs;
        final Deque<Node> toGreet = new ArrayDeque<>();
        final List<Response> responses = new ArrayList<>();
        final List<PeerAddress> silent = new ArrayList<>();

        Node(int id) {
            this.id = id;
            this.address = new PeerAddress("node-" + id, 9192);
        }
    }

    private static final class Simulation {
        final Discovery discovery;
        final int seed;
        final Random random;
        final List<Node> nodes;
        final int founders;

        /** The nodes that exist are the first ones. */
        int size;

        long nowMs;
        int clusters;

        Simulation(Discovery discovery, int seed, int maxFounders) {
            this.discovery = discovery;
            this.seed = seed;
            this.random = new Random(seed * 7_919L);
            this.founders = 1 + random.nextInt(maxFounders);
            int maxSize = discovery == Discovery.LIST || discovery == Discovery.NAME
                    ? founders
                    : founders + 1 + random.nextInt(4);
            this.nodes = IntStream.rangeClosed(1, maxSize)
                    .mapToObj(it -> new Node(discovery == Discovery.LIST ? 100 * it + random.nextInt(100) : it))
                    .toList();
            this.size = discovery == Discovery.GROWN || discovery == Discovery.CLOSED ? founders : maxSize;
        }

        void runWithFaults() {
            for (int step = 0; step < STEPS; step++) {
                nowMs += random.nextInt(100) == 0 ? random.nextInt(40_000) : random.nextInt(50);
                Node node = nodes.get(random.nextInt(size));
                int event = random.nextInt(100);
                if (event < 2) {
                    node.vote = null;
                    node.stored = event == 0 ? "" : node.stored;
                } else if (event == 10) {
                    resize();
                } else if (event == 11) {
                    node.isCutOff = random.nextInt(3) == 0;
                } else if (node.vote != null) {
                    step(node, node.vote, event < 10);
                } else if (event < 10) {
                    start(node);
                }
            }
        }

        /** Several nodes fail at once, and the others run long enough for their configuration to become outdated. */
        void runWithOutages() {
            for (int outage = 0; outage < OUTAGES; outage++) {
                resize();
                for (Node node : nodes) {
                    node.isCutOff = random.nextBoolean();
                    if (!node.stored.isEmpty() && random.nextBoolean()) {
                        node.vote = null;
                        node.stored = "";
                    }
                }
                for (int step = 0; step < 16; step++) {
                    stepAll();
                }
            }
        }

        void stepAll() {
            nowMs += 100;
            for (Node node : nodes.subList(0, size)) {
                if (node.vote != null) {
                    step(node, node.vote, false);
                } else {
                    start(node);
                }
            }
        }

        void resize() {
            Node last = nodes.get(size - 1);
            if (discovery == Discovery.GROWN && size > founders && last.stored.isEmpty()) {
                last.vote = null;
                size--;
            } else if (size < nodes.size() && (discovery == Discovery.GROWN || clusters > 0)) {
                size++;
            }
        }

        /** All nodes run, and must end up in a cluster. */
        void runWithoutFaults() {
            size = nodes.size();
            nodes.forEach(it -> it.isCutOff = false);
            for (int step = 0; step < STEPS && nodes.stream().anyMatch(it -> it.stored.isEmpty()); step++) {
                stepAll();
            }
            boolean isLostForGood = discovery == Discovery.CLOSED
                    && clusters > 0
                    && nodes.stream().allMatch(it -> it.stored.isEmpty());
            if (discovery != Discovery.NAME_WITH_FURTHER_NODES && !isLostForGood) {
                assertThat(nodes).as("seed %d", seed).allMatch(it -> it.stored.equals("cluster " + clusters));
            }
        }

        /** A node reads its configuration only when it starts. */
        void start(Node node) {
            int beginNodes =
                    switch (discovery) {
                        case GROWN -> size;
                        case CLOSED -> clusters == 0 ? founders : -1;
                        default -> founders;
                    };
            Founders configured = discovery == Discovery.LIST
                    ? Founders.of(nodes.stream().map(it -> it.address).toList(), node.address, 0)
                    : Founders.of(NAME, node.address, beginNodes);
            node.vote = new FormationVote(node.id, configured);
            node.known = node.stored;
            node.begins = false;
            beginRound(node, false);
        }

        void beginRound(Node node, boolean candidate) {
            List<Node> others = new ArrayList<>(nodes);
            others.remove(node);
            Collections.shuffle(others, random);
            node.candidate = candidate;
            node.roundStartMs = nowMs;
            node.toGreet.clear();
            node.toGreet.addAll(others);
            node.responses.clear();
            node.silent.clear();
        }

        void step(Node node, FormationVote vote, boolean messageLost) {
            if (node.begins) {
                begin(node);
            } else if (!node.known.isEmpty()) {
                node.stored = node.known;
            } else if (!node.toGreet.isEmpty()) {
                greet(node, node.toGreet.remove(), messageLost);
            } else {
                Round round = new Round(node.responses, node.silent, node.candidate, nowMs - node.roundStartMs);
                switch (vote.verdict(round, nowMs)) {
                    case Verdict.Join it -> node.known = it.clusterId();
                    case Verdict.Begin it -> node.begins = true;
                    case Verdict.Candidate it -> beginRound(node, true);
                    case Verdict.Wait it -> beginRound(node, false);
                }
            }
        }

        void greet(Node from, Node to, boolean responseLost) {
            FormationVote vote = from.isCutOff == to.isCutOff ? to.vote : null;
            boolean consents = vote != null && from.candidate && to.known.isEmpty() && vote.consent(from.id, nowMs);
            if (vote == null || responseLost) {
                from.silent.add(to.address);
            } else {
                from.responses.add(new Response(to.id, to.known, consents, vote.founderCount()));
            }
        }

        void begin(Node node) {
            assertThat(discovery == Discovery.NAME_WITH_FURTHER_NODES ? nodes.subList(0, founders) : nodes)
                    .as("seed %d: node %d begins a cluster", seed, node.id)
                    .allMatch(it -> it.stored.isEmpty());
            node.begins = false;
            node.known = "cluster " + ++clusters;
            node.stored = node.known;
        }
    }
}
