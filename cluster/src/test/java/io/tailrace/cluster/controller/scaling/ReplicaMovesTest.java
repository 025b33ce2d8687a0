// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tailrace.cluster.controller.ControllerConfig.Scaling;
import io.tailrace.cluster.controller.ControllerHarness;
import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.ConfigsAltered;
import io.tailrace.cluster.metadata.ControllerRequest.AlterReassignments;
import io.tailrace.cluster.metadata.ControllerRequest.FenceBroker;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.ControllerRequest.Reassignment;
import io.tailrace.support.TestOptions;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** The cluster grows and shrinks, and the controller moves replicas. */
class ReplicaMovesTest {

    private static final int HISTORIES = TestOptions.seedCount(30);

    private final ScaledCluster cluster = new ScaledCluster();

    @Test
    void threeNodesMoreReceiveHalfOfAllReplicasAndNothingElseMoves() {
        cluster.join(2, 3);
        cluster.harness.created("a", 60, 3);
        cluster.harness.created("b", 7, 2);
        cluster.settle();
        assertThat(cluster.copies).isEmpty();

        cluster.join(4, 5, 6);
        cluster.settle();
        cluster.assertEven(1, 2, 3, 4, 5, 6);
        assertThat(cluster.copies).hasSizeBetween(90, 90 + 7);
        assertThat(cluster.harness.published().brokerConfigs().values()).allMatch(Map::isEmpty);

        cluster.copies.clear();
        cluster.leave(4, 5, 6);
        cluster.settle();
        cluster.assertEven(1, 2, 3);
        assertThat(cluster.copies).hasSizeBetween(90, 90 + 8);
        assertThat(cluster.replicas()).isEqualTo(60 * 3 + 7 * 2);
    }

    /** The last replicas must not find the emptiest node among the replicas of their own partition. */
    @Test
    void theNodesThatStayAreEvenWhicheverNodesLeave() {
        for (int seed = 0; seed < 60; seed++) {
            Random random = new Random(seed);
            ScaledCluster grown = new ScaledCluster();
            int[] all = IntStream.rangeClosed(1, 5 + random.nextInt(4)).toArray();
            int[] staying = Arrays.copyOf(all, all.length - 1 - random.nextInt(2));
            grown.join(2, 3);
            grown.harness.created("a", 10 + random.nextInt(90), 3);
            grown.join(Arrays.copyOfRange(all, 3, all.length));
            grown.settle();
            grown.leave(Arrays.copyOfRange(all, staying.length, all.length));
            grown.settle();
            assertThatCode(() -> grown.assertEven(staying)).as("seed " + seed).doesNotThrowAnyException();
        }
    }

    @Test
    void aNodeThatRestartsReceivesNothing() {
        cluster.join(2, 3);
        cluster.harness.created("a", 10, 1);
        cluster.harness.ask(new FenceBroker(3, cluster.harness.broker(3).epoch(), true));
        cluster.silent.add(3);
        cluster.pass(ScaledCluster.REPLACEMENT_MS / 2);
        cluster.silent.clear();
        cluster.settle();
        assertThat(cluster.copies).isEmpty();
    }

    @Test
    void fewerNodesThanReplicasKeepOneOfEachAndMoreNodesBringThemBack() {
        cluster.join(2, 3);
        cluster.harness.created("a", 6, 3);
        cluster.leave(2, 3);
        cluster.settle();
        assertThat(cluster.shares(false, 1)).containsExactly(List.of(6));

        cluster.scaling("2", "");
        cluster.scaling("3", "");
        cluster.settle();
        assertThat(cluster.shares(false, 1, 2, 3)).containsExactly(List.of(6, 6, 6));
        cluster.assertEven(1, 2, 3);
    }

    @Test
    void anAbsentNodeIsReplacedAndGetsAnEvenShareWhenItReturns() {
        cluster.join(2, 3, 4);
        cluster.harness.created("a", 8, 3);
        cluster.silent.add(4);
        cluster.pass(ScaledCluster.REPLACEMENT_MS / 2);
        assertThat(cluster.copies).isEmpty();
        cluster.pass(ScaledCluster.REPLACEMENT_MS);
        cluster.settle();
        assertThat(cluster.shares(false, 1, 2, 3)).containsExactly(List.of(8, 8, 8));
        assertThat(cluster.copies).hasSize(6);

        cluster.silent.clear();
        cluster.settle();
        cluster.assertEven(1, 2, 3, 4);
    }

    @Test
    void nothingIsReplacedWhileHalfOfTheNodesAreAway() {
        cluster.join(2, 3, 4);
        cluster.harness.created("a", 8, 2);
        cluster.silent.add(3);
        cluster.silent.add(4);
        cluster.pass(3 * ScaledCluster.REPLACEMENT_MS);
        cluster.settle();
        assertThat(cluster.copies).isEmpty();
    }

    @Test
    void aTopicWithTheClustersDefaultGetsReplicasWhenNodesCome() {
        cluster.harness.created("default", 4, -1);
        cluster.harness.created("chosen", 4, 1);
        cluster.join(2, 3, 4);
        cluster.settle();
        assertThat(cluster.harness.published().topic("default").orElseThrow().partitions())
                .allSatisfy(it -> assertThat(it.isr()).hasSize(3));
        assertThat(cluster.harness.published().topic("chosen").orElseThrow().partitions())
                .allSatisfy(it -> assertThat(it.replicas()).hasSize(1));
        cluster.assertEven(1, 2, 3, 4);
    }

    @Test
    void nothingMovesWhilePaused() {
        cluster.join(2);
        cluster.harness.created("a", 8, 1);
        cluster.scaling("", ScalingNodes.PAUSED);
        cluster.join(3);
        cluster.settle();
        assertThat(cluster.copies).isEmpty();
        cluster.scaling("", "");
        cluster.settle();
        cluster.assertEven(1, 2, 3);
    }

    @Test
    void aNewTopicAvoidsNodesThatLeave() {
        cluster.join(2, 3, 4);
        cluster.leave(2);
        cluster.harness.created("a", 9, 3);
        assertThat(cluster.shares(false, 1, 3, 4)).containsExactly(List.of(9, 9, 9));
    }

    @Test
    void aStatelessNodeReceivesNothingAndIsNotReplaced() {
        cluster.join(2, 3);
        cluster.harness.created("a", 6, 3);
        cluster.joinStateless(1001);
        cluster.harness.created("b", 6, -1);
        cluster.settle();
        var tooMany = (ControllerReply.TopicsCreated)
                cluster.harness.ask(ControllerHarness.create(ControllerHarness.topic("c", 1, 4)));
        assertThat(tooMany.topics().getFirst().outcome().message()).contains("3 are registered");
        var byHand = (ControllerReply.ReassignmentsAltered) cluster.harness.ask(new AlterReassignments(
                List.of(new Reassignment(new TopicPartition("a", 0), Optional.of(List.of(1, 2, 1001)))), false));
        assertThat(byHand.partitions().getFirst().outcome().message()).contains("node.storage=none");

        cluster.silent.add(1001);
        cluster.pass(3 * ScaledCluster.REPLACEMENT_MS);
        assertThat(cluster.copies).isEmpty();
        assertThat(cluster.shares(false, 1, 2, 3)).containsOnly(List.of(6, 6, 6));
    }

    @Test
    void aNodeMayLoseAndGetItsStorage() {
        cluster.join(2, 3, 4);
        cluster.harness.created("a", 8, 2);
        restart(4, () -> cluster.joinStateless(4));
        cluster.assertEven(1, 2, 3);
        restart(4, () -> cluster.join(4));
        cluster.assertEven(1, 2, 3, 4);
    }

    private void restart(int node, Runnable start) {
        cluster.harness.ask(new FenceBroker(node, cluster.harness.broker(node).epoch(), true));
        start.run();
        cluster.settle();
    }

    @Test
    void aRequestThatOnlyCancelsOrIsRejectedLeavesNodesJoining() {
        cluster.join(2);
        cluster.harness.created("a", 40, 1);
        cluster.join(3);
        cluster.tick();
        TopicPartition moving = new TopicPartition("a", 0);
        for (Reassignment without : List.of(
                new Reassignment(moving, Optional.empty()),
                new Reassignment(moving, Optional.of(List.of(9))),
                new Reassignment(new TopicPartition("none", 0), Optional.of(List.of(1))))) {
            cluster.harness.ask(new AlterReassignments(List.of(without), true));
            assertThat(ScalingNodes.state(3, cluster.harness.published())).isEqualTo(ScalingNodes.JOINING);
        }
        cluster.harness.ask(new AlterReassignments(
                List.of(new Reassignment(new TopicPartition("a", 39), Optional.of(List.of(2)))), true));
        assertThat(ScalingNodes.state(3, cluster.harness.published())).isEmpty();
    }

    @Test
    void movesFillNoDiskAboveItsLimit() {
        cluster.partitionBytes = 100;
        cluster.disks.putAll(Map.of(1, 10_000L, 2, 10_000L, 3, 1_000L));
        cluster.join(2);
        cluster.harness.created("a", 30, 2);
        cluster.join(3);
        cluster.settle();
        assertThat(cluster.usedBytes(3)).isEqualTo(800);
        cluster.pass(10_000);
        assertThat(cluster.answers.get(2).moves()).isEmpty();
    }

    @Test
    void nodesWhoseDataDoesNotFitElsewhereAreNotEmptied() {
        cluster.partitionBytes = 100;
        cluster.disks.putAll(Map.of(1, 1_000L, 2, 1_000L, 3, 1_000L));
        cluster.join(2, 3);
        cluster.harness.created("a", 24, 1);
        cluster.tick();
        var refused = (ConfigsAltered) cluster.scaling("3", ScalingNodes.LEAVING);
        assertThat(refused.targets()).singleElement().satisfies(it -> {
            assertThat(it.outcome().error()).isEqualTo(Errors.POLICY_VIOLATION);
            assertThat(it.outcome().message()).contains("800 bytes", "room for 100", "700 bytes are missing");
        });
    }

    @Test
    void nodesHearHowLongMovesTake() {
        cluster.partitionBytes = 1_000_000;
        cluster.disks.putAll(Map.of(1, 1_000_000_000L, 2, 1_000_000_000L, 3, 1_000_000_000L));
        cluster.join(2, 3);
        cluster.harness.created("a", 900, 1);
        cluster.tick();
        cluster.leave(3);
        for (int round = 0; round < 10; round++) {
            cluster.tick();
            cluster.catchUp(5);
        }
        assertThat(cluster.answers.get(2).moves()).hasValueSatisfying(it -> {
            assertThat(it.replicas()).isBetween(1L, 299L);
            assertThat(it.bytes()).isEqualTo(it.replicas() * cluster.partitionBytes);
            assertThat(it.secondsLeft()).isPositive();
            assertThat(it.missingBytes()).isZero();
        });
        cluster.settle();
        cluster.pass(10_000);
        assertThat(cluster.answers.get(2).moves()).isEmpty();
    }

    @Test
    void aCopyThatDoesNotCatchUpIsReportedToItsNode() {
        cluster.partitionBytes = 1_000_000;
        cluster.disks.putAll(Map.of(1, 1_000_000_000L, 2, 1_000_000_000L));
        cluster.harness.created("a", 2, 1);
        cluster.bytesInPerSecond.put(new TopicPartition("a", 0), 1_000L);
        cluster.bytesInPerSecond.put(new TopicPartition("a", 1), 1_000L);
        cluster.join(2);
        cluster.pass(SlowCopies.STALL_TIMEOUT_MS / 2);
        assertThat(cluster.answers.get(2).slowCopies()).isEmpty();
        cluster.pass(SlowCopies.STALL_TIMEOUT_MS);
        assertThat(cluster.answers.get(2).slowCopies()).hasSize(1);
        assertThat(cluster.answers.get(1).moves().orElseThrow().slowCopies()).isEqualTo(1);
        cluster.settle();
        assertThat(cluster.answers.get(2).slowCopies()).isEmpty();
    }

    @Test
    void leadersMoveAwayFromTheNodeWithMostTrafficAndStayForAnHour() {
        cluster.disks.putAll(Map.of(1, 1_000_000_000L, 2, 1_000_000_000L, 3, 1_000_000_000L));
        cluster.join(2, 3);
        cluster.harness.created("a", 9, 3);
        cluster.settle();
        List<Integer> hot = cluster.ledBy(1);
        hot.forEach(it -> cluster.bytesInPerSecond.put(new TopicPartition("a", it), 10_000_000L));
        cluster.pass(120_000);
        assertThat(hot).extracting(it -> cluster.leader(it)).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(cluster.copies).isEmpty();

        List<Integer> leaders = hot.stream().map(cluster::leader).toList();
        int moved = hot.get(leaders.indexOf(2));
        cluster.bytesInPerSecond.put(new TopicPartition("a", moved), 100_000_000L);
        cluster.ledBy(2).stream()
                .filter(it -> it != moved)
                .forEach(it -> cluster.bytesInPerSecond.put(new TopicPartition("a", it), 9_000_000L));
        cluster.pass(HotLeaders.COOLDOWN_MS / 2);
        assertThat(cluster.leader(moved)).isEqualTo(2);
    }

    @Test
    void aDifferenceBelowTenPercentMovesNoLeader() {
        cluster.disks.putAll(Map.of(1, 1_000_000_000L, 2, 1_000_000_000L));
        cluster.join(2);
        cluster.harness.created("a", 20, 2);
        cluster.settle();
        for (int i = 0; i < 20; i++) {
            cluster.bytesInPerSecond.put(
                    new TopicPartition("a", i), cluster.leader(i) == 1 ? 10_800_000L : 10_000_000L);
        }
        List<Integer> before = cluster.ledBy(1);
        cluster.pass(300_000);
        assertThat(cluster.ledBy(1)).isEqualTo(before);
    }

    @Test
    void nodesThatStopAtOnceKeepTheMinimumInSync() {
        cluster.join(2, 3, 4, 5, 6);
        cluster.harness.ask(ControllerHarness.create(new NewTopic(
                "a",
                -1,
                -1,
                new TreeMap<>(Map.of(0, List.of(4, 5, 6), 1, List.of(5, 6, 4), 2, List.of(1, 4, 5))),
                Map.of("min.insync.replicas", Optional.of("2")))));
        Set<Integer> running = new HashSet<>(Set.of(4, 5, 6));
        long begin = cluster.harness.nowMs;
        while (!running.isEmpty()) {
            assertThat(cluster.harness.nowMs - begin).isLessThan(Scaling.DEFAULT_SHUTDOWN_WAIT_MS);
            cluster.harness.nowMs += 500;
            for (int node : List.of(1, 2, 3, 4, 5, 6)) {
                boolean stops = running.contains(node);
                if ((stops || node <= 3)
                        && cluster.beat(cluster.harness.broker(node), stops).shouldShutDown()) {
                    running.remove(node);
                }
            }
            assertThat(cluster.harness.published().topic("a").orElseThrow().partitions())
                    .allSatisfy(it -> assertThat(it.isr()).hasSizeGreaterThanOrEqualTo(2));
            cluster.catchUp();
        }
        cluster.join(4, 5, 6);
        cluster.settle();
        cluster.assertEven(1, 2, 3, 4, 5, 6);
    }

    @Test
    void nodesThatAllStopDoNotWaitForEachOther() {
        cluster.join(2, 3);
        cluster.harness.ask(ControllerHarness.create(new NewTopic(
                "a",
                -1,
                -1,
                new TreeMap<>(Map.of(0, List.of(1, 2, 3))),
                Map.of("min.insync.replicas", Optional.of("2")))));
        Set<Integer> running = new HashSet<>(Set.of(1, 2, 3));
        for (int round = 0; round < 5; round++) {
            running.removeIf(
                    node -> cluster.beat(cluster.harness.broker(node), true).shouldShutDown());
        }
        assertThat(running).isEmpty();
    }

    @Test
    void aLeavingNodeKeepsItsReplicasWhileTheOnlyNodeForThemRestarts() {
        cluster.join(2, 3);
        cluster.harness.created("a", 6, 2);
        cluster.settle();
        cluster.silent.add(2);
        cluster.pass(10_000);

        cluster.leave(3);
        cluster.pass(10_000);
        assertThat(cluster.harness.published().topic("a").orElseThrow().partitions())
                .filteredOn(it -> !it.replicas().contains(2))
                .isNotEmpty()
                .allSatisfy(it -> assertThat(it.isr()).containsExactlyInAnyOrder(1, 3));

        cluster.silent.clear();
        cluster.settle();
        assertThat(cluster.shares(false, 1, 2)).containsExactly(List.of(6, 6));
    }

    /** In these, a new controller once filled disks beyond their limit, because it knew too little of their load. */
    @Test
    void aNewControllerKeepsDisksBelowTheirLimit() {
        List.of(47, 75, 119).forEach(seed -> new ScalingHistory(seed).run());
    }

    @Test
    void aShrinkThatWasPlannedForLackOfNodesIsUndoneWhenNodesHaveJoined() {
        new ScalingHistory(2_701_397).run();
    }

    /** Nodes join, leave, die and return in random order. Then nothing moves twice, and every partition has its replicas on nodes that stay. */
    @Test
    void everyHistoryEndsWithAllReplicasWhereTheyBelong() {
        int first = TestOptions.seed(0);
        for (int seed = first; seed < first + HISTORIES; seed++) {
            assertThatCode(new ScalingHistory(seed)::run).as("seed %d", seed).doesNotThrowAnyException();
        }
    }
}
