// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static io.tailrace.cluster.metadata.PartitionImage.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ControllerReply.TopicsCreated;
import io.tailrace.cluster.metadata.ControllerRequest.AlterReassignments;
import io.tailrace.cluster.metadata.ControllerRequest.FenceBroker;
import io.tailrace.cluster.metadata.ControllerRequest.IsrChange;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.ControllerRequest.Reassignment;
import io.tailrace.cluster.metadata.LateSyncs;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LateReplicasTest {

    private final ControllerHarness harness = ControllerHarness.leadingThree();

    /** @param order in which the nodes register again; each is active before the next one registers */
    @ParameterizedTest
    @ValueSource(strings = {"123", "132", "213", "231", "312", "321"})
    void aReplicaThatSyncedLeadsAfterAPowerCutOfAllNodes(String order) {
        for (List<Integer> late : List.of(List.of(3), List.of(2, 3))) {
            Leadership.Rules rules = new Leadership.Rules(any -> true, 3 - late.size(), false);
            PartitionImage now = PartitionImage.created(0, List.of(1, 2, 3)).withLate(late);
            for (int node : order.chars().map(Character::getNumericValue).toArray()) {
                now = Leadership.without(now, node, true, rules).orElse(now);
                now = Leadership.with(now, rules).orElse(now);
            }
            assertThat(now.leader()).isNotEqualTo(NO_LEADER).isNotIn(late);
            assertThat(now.late()).isEmpty();
        }
    }

    @Test
    void theReserveWaitsForALateReplicaThatMayStillHaveEverything() {
        Leadership.Rules onlyFirst = new Leadership.Rules(node -> node == 1, 1, false);
        PartitionImage before = PartitionImage.created(0, List.of(1, 2)).withLate(List.of(2));

        PartitionImage after = Leadership.without(before, 1, true, onlyFirst).orElseThrow();

        assertThat(after.isReserve(1)).isTrue();
        assertThat(Leadership.with(after, onlyFirst).orElse(after).leader()).isEqualTo(NO_LEADER);
    }

    @Test
    void theReserveLeavesWhenALateReplicaHasSynced() {
        Leadership.Rules rules = new Leadership.Rules(any -> true, 2, false);
        PartitionImage before = PartitionImage.created(0, List.of(1, 2)).withLate(List.of(2));
        PartitionImage led = Leadership.without(before, 1, true, rules).orElseThrow();
        assertThat(led.leader()).isEqualTo(2);
        assertThat(led.elr()).containsExactly(1);

        assertThat(Leadership.next(led.withLate(List.of()), led.isr(), Set.of(), rules)
                        .elr())
                .isEmpty();
    }

    @Test
    void aFailedFollowerStaysEligibleUntilTheLateOneHasSynced() {
        harness.place(2, 1, 2, 3);
        propose(List.of(3), 1, 2, 3);

        harness.ask(new FenceBroker(2, harness.broker(2).epoch(), true));
        assertThat(harness.partition().elr()).containsExactly(2);

        propose(List.of(), 1, 3);
        assertThat(harness.partition().elr()).isEmpty();
        assertThat(harness.partition().late()).isEmpty();
    }

    @Test
    void aMoveToALateReplicaEndsWhenItHasSynced() {
        harness.place(1, 1, 2, 3);
        propose(List.of(2, 3), 1, 2, 3);

        harness.ask(new AlterReassignments(
                List.of(new Reassignment(new TopicPartition("t", 0), Optional.of(List.of(3)))), true));
        assertThat(harness.partition().replicas()).hasSize(3);

        propose(List.of(), 1, 2, 3);
        harness.resign();
        assertThat(harness.partition().replicas()).containsExactly(3);
    }

    @Test
    void rejectsAnIsrThatIsAllLate() {
        harness.place(1, 1, 2);

        assertThat(propose(List.of(1, 2), 1, 2)).isEqualTo(Errors.INVALID_REQUEST);
    }

    @Test
    void acceptsTheOptionExceptForInternalTopics() {
        assertThat(create("t").isOk()).isTrue();
        Stream.of("__consumer_offsets", "__transaction_state", "__share_group_state", "_schemas")
                .forEach(internal -> assertThat(create(internal).message()).contains("internal topic"));
    }

    private Outcome create(String name) {
        NewTopic topic = new NewTopic(name, 1, 3, new TreeMap<>(), Map.of(LateSyncs.KEY, Optional.of("true")));
        return ((TopicsCreated) harness.ask(ControllerHarness.create(topic)))
                .topics()
                .getFirst()
                .outcome();
    }

    private Errors propose(List<Integer> late, Integer... isr) {
        IsrChange it = harness.inSync(isr);
        IsrChange change = new IsrChange(it.topicId(), 0, it.leaderEpoch(), it.partitionEpoch(), it.isr(), late);
        return harness.alter(harness.partition().leader(), change).outcome().error();
    }
}
