// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.ControllerEvent.Ticked;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerRequest.AlterConfigs;
import io.tailrace.cluster.metadata.ControllerRequest.AlterPartition;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigAlteration;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigChange;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigOperation;
import io.tailrace.cluster.metadata.ControllerRequest.FenceBroker;
import io.tailrace.cluster.metadata.ControllerRequest.IsrChange;
import io.tailrace.cluster.metadata.ControllerRequest.IsrMember;
import io.tailrace.cluster.metadata.ControllerRequest.UnregisterBroker;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.log.TopicSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class InternalTopicsTest {

    private static final int PARTITIONS = 25;
    private static final InternalTopic WANTED = new InternalTopic("t", PARTITIONS, 3, 2, 1_000_000);

    /** Node 1 alone. */
    private final ControllerHarness harness = ControllerHarness.leading(
            new ControllerConfig(
                    ControllerHarness.NODE,
                    ControllerHarness.CLUSTER,
                    new ControllerConfig.TopicDefaults(1, 1, true),
                    Map.of(),
                    Optional.empty(),
                    ControllerHarness.LIVENESS,
                    List.of(WANTED)),
            new PermissivePolicy());

    private void create() {
        harness.ask(ControllerHarness.create(WANTED.creation(harness.published())));
    }

    private void tick() {
        harness.step(new Ticked());
        harness.commitAll();
    }

    private List<PartitionImage> partitions() {
        return harness.published().topic("t").orElseThrow().partitions();
    }

    private List<PartitionImage> ongoing() {
        return partitions().stream()
                .filter(it -> !it.addingReplicas().isEmpty())
                .toList();
    }

    /** The leader of a partition reports that all replicas have caught up. */
    private void caughtUp(PartitionImage partition) {
        List<IsrMember> isr = partition.replicas().stream()
                .map(it -> new IsrMember(it, harness.broker(it).epoch()))
                .toList();
        int leader = partition.leader();
        harness.ask(new AlterPartition(
                leader,
                harness.broker(leader).epoch(),
                List.of(new IsrChange(
                        harness.id(), partition.index(), partition.leaderEpoch(), partition.partitionEpoch(), isr))));
    }

    private void assertThatWritesCount() {
        assertThat(partitions())
                .allSatisfy(it -> assertThat(it.isr()).hasSizeGreaterThanOrEqualTo(it.effectiveMinIsr(2)));
    }

    @Test
    void segmentsBelowTheMinimumOfTopicsDoNotPreventTheCreation() {
        Map<String, String> configs = new HashMap<>();
        new InternalTopic("t", 1, 1, 1, 14)
                .creation(harness.published())
                .configs()
                .forEach((key, value) -> configs.put(key, value.orElseThrow()));

        assertThat(TopicSettings.checked(configs).getInt("segment.bytes")).isEqualTo(1 << 20);
    }

    @Test
    void aNodeAloneHasItsTopicAtOnce() {
        create();
        assertThat(partitions()).hasSize(PARTITIONS).allSatisfy(it -> assertThat(it.replicas())
                .containsExactly(1));
        assertThat(harness.published().topic("t").orElseThrow().configs())
                .containsEntry("min.insync.replicas", "2")
                .containsEntry("unclean.leader.election.enable", "false")
                .containsEntry("cleanup.policy", "compact");
        assertThatWritesCount();
        tick();
        assertThat(ongoing()).isEmpty();
    }

    @Test
    void replicasAreAddedAFewPartitionsAtATimeWhenNodesCome() {
        create();
        harness.withNodes("a", "b");
        tick();
        int rounds = 0;
        while (!ongoing().isEmpty()) {
            assertThat(ongoing()).hasSizeLessThanOrEqualTo(ScalingNodes.MAX_CONCURRENT_COPIES);
            assertThatWritesCount();
            caughtUp(ongoing().getFirst());
            rounds++;
        }
        assertThat(rounds).isEqualTo(PARTITIONS);
        assertThat(partitions())
                .allSatisfy(it -> assertThat(it.isr()).containsExactlyInAnyOrder(1, 2, 3))
                .extracting(it -> it.replicas().getFirst())
                .contains(1, 2, 3);
        assertThatWritesCount();
    }

    @Test
    void aFourthNodeIsNotNeededAndOneInANewRackIsPreferred() {
        create();
        harness.withNodes("a", "a", "b");
        tick();
        assertThat(ongoing())
                .isNotEmpty()
                .allSatisfy(it -> assertThat(it.replicas()).hasSize(3).contains(1, 4));
    }

    @Test
    void aNodeThatIsAwayGetsNothingAndOneThatWasTakenOutIsReplaced() {
        harness.withNodes("a", "a", "a");
        create();
        assertThat(partitions()).allSatisfy(it -> assertThat(it.replicas()).hasSize(3));
        harness.ask(new FenceBroker(4, harness.broker(4).epoch(), true));
        tick();
        assertThat(ongoing()).isEmpty();

        harness.ask(new UnregisterBroker(4));
        tick();
        assertThat(ongoing()).isNotEmpty().allSatisfy(it -> assertThat(new TreeSet<>(it.replicas()))
                .contains(1, 2, 3));
    }

    @Test
    void anOldTopicGetsTheSafeguardsUnlessTheyWereSetOtherwise() {
        harness.withNodes("a", "a");
        harness.created("t", 2, 3);
        harness.ask(new AlterConfigs(
                List.of(new ConfigAlteration(
                        ConfigTarget.topic("t"),
                        List.of(new ConfigChange(
                                ConfigOperation.SET, "unclean.leader.election.enable", Optional.of("true"))))),
                false,
                false));
        tick();
        assertThat(harness.published().topic("t").orElseThrow().configs())
                .containsEntry("min.insync.replicas", "2")
                .containsEntry("unclean.leader.election.enable", "true");
    }

    @Test
    void anOldTopicGoesOnTakingWritesWhileReplicasAreOutOfSync() {
        harness.withNodes("a", "a");
        harness.created("t", 1, 3);
        harness.ask(new FenceBroker(2, harness.broker(2).epoch(), true));
        harness.ask(new FenceBroker(3, harness.broker(3).epoch(), true));
        tick();
        assertThat(harness.published().topic("t").orElseThrow().configs()).doesNotContainKey("min.insync.replicas");
    }
}
