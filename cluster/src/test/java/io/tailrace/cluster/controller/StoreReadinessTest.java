// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.ControllerConfig.TopicDefaults;
import io.tailrace.cluster.metadata.ControllerReply.HeartbeatTaken;
import io.tailrace.cluster.metadata.ControllerReply.LeadersElected;
import io.tailrace.cluster.metadata.ControllerRequest;
import io.tailrace.cluster.metadata.ControllerRequest.BrokerHeartbeat;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.MoveProgress;
import io.tailrace.cluster.metadata.NodeLoad;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.ScheduleTopics;
import io.tailrace.protocol.view.ViewDefinition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The choice of leaders for a topic with stores, on four nodes. Each leader resigns as soon as it is asked to. */
class StoreReadinessTest {

    private static final TopicPartition PARTITION = new TopicPartition("t", 0);
    private static final Map<String, String> VIEW =
            Map.of(ViewDefinition.SOURCE, "other", ViewDefinition.BY, "tenant", ViewDefinition.COLUMNS, "n");
    private static final Map<String, String> SCHEDULES = Map.of(ScheduleTopics.KEY, "other");

    private final ControllerHarness harness = ControllerHarness.leading(
            new ControllerConfig(
                    ControllerHarness.NODE,
                    ControllerHarness.CLUSTER,
                    new TopicDefaults(1, 1, true),
                    Map.of(),
                    Optional.empty(),
                    ControllerHarness.LIVENESS),
            new PermissivePolicy());
    private final Set<Integer> running = new TreeSet<>(Set.of(1, 2, 3, 4));
    private final Set<Integer> ready = new HashSet<>();
    private final Set<Integer> stopping = new HashSet<>();
    private final Set<Integer> withoutReport = new HashSet<>();

    private Optional<NodeLoad> load = Optional.empty();

    private void register() {
        for (int node : running) {
            harness.ask(new ControllerRequest.RegisterBroker(
                    node, new Uuid(9, node), ControllerHarness.CLUSTER, List.of(), Optional.empty(), -1, Map.of()));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMoveEndsWhenTheNewReplicaHasItsStore(boolean isView) {
        place(isView ? VIEW : SCHEDULES, 2);
        copyTo(3);
        pass(60_000);
        assertWaitsUnder(2);

        ready.add(3);
        beat(3);
        harness.resign();

        assertThat(harness.partition().leader()).isEqualTo(3);
        assertThat(harness.partition().replicas()).containsExactly(3);
    }

    @Test
    void aMoveThatWaitsForAStoreStillCountsInTheProgress() {
        load = Optional.of(new NodeLoad(1, 0, 1L << 40, true, true, List.of(), List.of()));
        place(VIEW, 2);
        copyTo(3);
        pass(10_000);
        assertThat(beat(2).moves()).contains(new MoveProgress(1, 0, -1, 0, 0));

        ready.add(3);
        pass(10_000);

        assertThat(beat(2).moves()).isEmpty();
    }

    @Test
    void aMoveOfAnOrdinaryTopicDoesNotWait() {
        place(Map.of(), 2);
        copyTo(3);

        assertThat(harness.partition().replicas()).containsExactly(3);
    }

    @Test
    void aMoveGivesTheLeadershipToAStayingReplicaWithAStore() {
        place(VIEW, 2, 3);
        copyTo(4, 3);

        assertThat(harness.partition().replicas()).containsExactly(4, 3);
        assertThat(harness.partition().leader()).isEqualTo(3);
    }

    @Test
    void aMoveDoesNotWaitForEver() {
        place(VIEW, 2);
        copyTo(3);
        pass(StoreReadiness.MAX_WAIT_MS - 2_000);
        assertWaitsUnder(2);

        pass(4_000);

        assertThat(harness.partition().replicas()).containsExactly(3);
    }

    @Test
    void aMoveDoesNotWaitForALeaderThatHasNoStoreEither() {
        place(VIEW, 2);
        copyTo(3);
        ready.clear();
        pass(1_000);

        assertThat(harness.partition().replicas()).containsExactly(3);
    }

    @Test
    void aMoveContinuesUnderAnOldReplicaWhenItsLeaderFails() {
        place(VIEW, 2, 3);
        copyTo(4, 1);
        fail(2);
        pass(1_000);
        assertWaitsUnder(3);

        fail(3);

        assertThat(harness.partition().leader()).isEqualTo(4);
        assertThat(harness.partition().replicas()).containsExactly(4, 1);
    }

    @Test
    void aMoveDoesNotWaitWhileThatWouldStopProducers() {
        place(Map.of(ScheduleTopics.KEY, "other", "min.insync.replicas", "3"), 2, 3, 4);
        copyTo(1);
        fail(3);
        assertWaitsUnder(2);

        fail(4);
        harness.resign();

        assertThat(harness.partition().replicas()).containsExactly(1);
    }

    @Test
    void aFailoverPrefersAReplicaWithAStore() {
        place(VIEW, 2, 3, 4);
        ready.remove(3);
        pass(1_000);

        fail(2);
        assertThat(harness.partition().leader()).isEqualTo(4);

        fail(4);
        assertThat(harness.partition().leader()).isEqualTo(3);
    }

    @Test
    void aStoreDoesNotMakeAReplicaEligible() {
        place(VIEW, 2, 3, 4);
        ready.remove(3);
        pass(1_000);
        harness.alter(2, harness.inSync(new Integer[] {2, 3}));

        fail(2);

        assertThat(harness.partition().leader()).isEqualTo(3);
    }

    @Test
    void aNodeWithoutAReportCountsAsReady() {
        withoutReport.add(3);
        place(VIEW, 2, 3, 4);

        fail(2);

        assertThat(harness.partition().leader()).isEqualTo(3);
    }

    @Test
    void aPreferredElectionWaitsForTheStore() {
        place(VIEW, 2);
        copyTo(3, 2);
        pass(2 * ControllerHarness.LIVENESS.rebalanceIntervalMs());
        var reply = (LeadersElected)
                harness.ask(new ControllerRequest.ElectLeaders(false, Optional.of(List.of(PARTITION))));
        Outcome refusal = reply.partitions().getFirst().outcome();
        assertThat(refusal.error()).isEqualTo(Errors.PREFERRED_LEADER_NOT_AVAILABLE);
        assertThat(refusal.toString()).contains("building its store");
        assertThat(harness.partition().leader()).isEqualTo(2);

        ready.add(3);
        pass(ControllerHarness.LIVENESS.rebalanceIntervalMs());

        assertThat(harness.partition().leader()).isEqualTo(3);
    }

    @Test
    void aStoppingLeaderWaitsForAStore() {
        stopBeforeTheSuccessorsAreReady();

        ready.add(4);
        pass(3_000);

        assertThat(harness.partition().leader()).isEqualTo(4);
        assertThat(beat(2).shouldShutDown()).isTrue();
    }

    @Test
    void aStoppingLeaderWaitsNoLongerThanForAReplica() {
        stopBeforeTheSuccessorsAreReady();

        pass(ControllerConfig.Scaling.DEFAULT_SHUTDOWN_WAIT_MS);

        assertThat(harness.partition().leader()).isEqualTo(3);
        assertThat(beat(2).shouldShutDown()).isTrue();
    }

    private void stopBeforeTheSuccessorsAreReady() {
        place(VIEW, 2, 3, 4);
        ready.retainAll(Set.of(2));
        pass(1_000);
        stopping.add(2);
        pass(10_000);
        assertThat(harness.partition().leader()).isEqualTo(2);
        assertThat(beat(2).shouldShutDown()).isFalse();
    }

    private void assertWaitsUnder(int leader) {
        assertThat(harness.partition().leader()).isEqualTo(leader);
        assertThat(harness.partition().handingOver()).isFalse();
        assertThat(harness.partition().removingReplicas()).contains(leader);
    }

    /** Creates the topic on these replicas, whose stores are ready. */
    private void place(Map<String, String> configs, Integer... replicas) {
        register();
        pass(1_000);
        harness.created("other", 1, 1);
        Map<String, Optional<String>> values = new HashMap<>();
        configs.forEach((key, value) -> values.put(key, Optional.of(value)));
        harness.ask(ControllerHarness.create(
                new NewTopic("t", -1, -1, new TreeMap<>(Map.of(0, List.of(replicas))), values)));
        ready.addAll(List.of(replicas));
        pass(1_000);
    }

    /** Starts a reassignment, and lets its new replicas join the ISR. */
    private void copyTo(Integer... replicas) {
        harness.ask(new ControllerRequest.AlterReassignments(
                List.of(new ControllerRequest.Reassignment(PARTITION, Optional.of(List.of(replicas)))), true));
        harness.alter(
                harness.partition().leader(),
                harness.inSync(harness.partition().replicas().toArray(Integer[]::new)));
        harness.resign();
    }

    private void fail(int node) {
        running.remove(node);
        harness.ask(new ControllerRequest.FenceBroker(node, harness.broker(node).epoch(), true));
    }

    private void pass(long durationMs) {
        for (long elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 1_000) {
            harness.nowMs += 1_000;
            running.forEach(this::beat);
            harness.step(new ControllerEvent.Ticked());
            harness.commitAll();
            harness.resign();
        }
    }

    private HeartbeatTaken beat(int node) {
        return (HeartbeatTaken) harness.ask(new BrokerHeartbeat(
                node,
                harness.broker(node).epoch(),
                harness.published().version(),
                false,
                stopping.contains(node),
                Map.of(),
                load,
                Optional.empty(),
                withoutReport.contains(node)
                        ? Optional.empty()
                        : Optional.of(ready.contains(node) ? Map.of(harness.id(), List.of(0)) : Map.of())));
    }
}
