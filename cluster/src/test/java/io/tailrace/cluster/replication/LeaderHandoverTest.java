// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.replication.LeaderEffect.Acknowledge;
import io.tailrace.cluster.replication.LeaderEffect.AlterIsr;
import io.tailrace.cluster.replication.LeaderEffect.Refuse;
import io.tailrace.cluster.replication.LeaderEvent.AppendRequested;
import io.tailrace.cluster.replication.LeaderEvent.Elected;
import io.tailrace.cluster.replication.LeaderEvent.ReplicasChanged;
import io.tailrace.cluster.replication.LeaderEvent.Staged;
import io.tailrace.cluster.replication.LeaderEvent.Synced;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Node 1 leads, and nodes 2 and 3 follow. */
class LeaderHandoverTest {

    private static final short ALL = -1;
    private static final short ONE = 1;
    private static final long END = 3;
    private static final List<Integer> NODES = List.of(1, 2, 3);

    private final LeaderReplica<String> leader = new LeaderReplica<>(1, new HighWatermark(0), 1_000);

    @BeforeEach
    void elect() {
        step(new Elected<>(set(0, 0, false), 0, 0));
    }

    @Test
    void resignsOnlyWhenEveryInSyncFollowerHasTheAcknowledgedRecords() {
        store(ONE);
        beginHandover();

        assertThat(fetch(2)).noneMatch(LeaderHandoverTest::resigns);
        assertThat(fetch(3)).anyMatch(LeaderHandoverTest::resigns);
    }

    @Test
    void answersTheStoredAppendsBeforeItResigns() {
        step(new Staged<>("stored", ALL, END));
        beginHandover();
        fetch(2);
        fetch(3);
        assertThat(leader.isResigning()).isFalse();

        assertThat(step(new Synced<>(END)))
                .contains(new Acknowledge<>("stored"))
                .anyMatch(LeaderHandoverTest::resigns);
    }

    @Test
    void holdsNewAppendsUntilTheSuccessorIsKnown() {
        beginHandover();

        assertThat(step(new AppendRequested<>("new", ONE, -1))).isEmpty();
        assertThat(step(new LeaderEvent.Resigned<>(Errors.NOT_LEADER_OR_FOLLOWER)))
                .containsExactly(notLeader("new"));
    }

    @Test
    void holdsNoAppendBeyondItsTimeoutOrWithoutAcknowledgement() {
        beginHandover();
        step(new AppendRequested<>("new", ALL, -1));

        assertThat(step(new LeaderEvent.Expired<>("new")))
                .containsExactly(new Refuse<>("new", Errors.REQUEST_TIMED_OUT));
        assertThat(step(new AppendRequested<>("blind", (short) 0, -1))).containsExactly(notLeader("blind"));
    }

    @ParameterizedTest
    @EnumSource(names = {"REQUEST_TIMED_OUT", "NOT_CONTROLLER", "INELIGIBLE_REPLICA"})
    void repeatsItsResignationUntilThePartitionEpochGrows(Errors error) {
        store(ALL);
        beginHandover();
        fetch(2);
        fetch(3);
        step(new AppendRequested<>("new", ALL, -1));

        assertThat(step(new LeaderEvent.AlterIsrAnswered<>(0, 1, error))).isEmpty();
        assertThat(step(new LeaderEvent.Ticked<>(END))).anyMatch(LeaderHandoverTest::resigns);

        assertThat(step(new ReplicasChanged<>(set(0, 2, false)))).containsExactly(notLeader("new"));
        assertThat(leader.isResigning()).isFalse();
        assertThat(step(new AppendRequested<>("retry", ALL, -1))).containsExactly(new LeaderEffect.Append<>("retry"));
    }

    @Test
    void takesAppendsWithoutAControllerButAcknowledgesOnlyWhatASuccessorHas() {
        beginHandover();
        for (int node : List.of(2, 3)) {
            fetch(node, 0);
        }
        assertThat(leader.isResigning()).isTrue();
        step(new AppendRequested<>("held", ONE, -1));

        step(new LeaderEvent.LeaseChanged<>(false));
        assertThat(step(new LeaderEvent.ControllerChanged<>(true))).containsExactly(notLeader("held"));
        assertThat(step(new AppendRequested<>("stored", ONE, -1))).containsExactly(new LeaderEffect.Append<>("stored"));
        store(ONE);

        assertThat(step(new LeaderEvent.LeaseChanged<>(true)))
                .as("the controller may accept the resignation")
                .isEmpty();
        step(new LeaderEvent.ControllerChanged<>(false));
        assertThat(step(new AppendRequested<>("held again", ONE, -1))).isEmpty();
        assertThat(fetch(2)).isEmpty();
        assertThat(fetch(3)).contains(new Acknowledge<>("stored"));
    }

    @Test
    void commitsAStoredAppendInItsNextEpochWithFetchesOfThatEpoch() {
        store(ALL);
        fetch(2);

        assertThat(step(new Elected<>(set(1, 1, false), END, END))).isEmpty();
        assertThat(fetch(3)).isEmpty();
        assertThat(fetch(2)).contains(new Acknowledge<>("stored"));
    }

    @Test
    void rejectsAStoredAppendIfAnotherNodeMayHaveLed() {
        store(ALL);

        assertThat(step(new Elected<>(set(2, 2, false), END, END))).containsExactly(notLeader("stored"));
    }

    @Test
    void commitsNothingUntilTheControllerHasEmptiedTheElr() {
        store(ALL);
        fetch(2);
        ReplicaSet fenced =
                new ReplicaSet(0, 1, NODES, List.of(1, 2), 1, Map.of(1, 10L, 2, 20L), List.of(), false, true);

        assertThat(step(new ReplicasChanged<>(fenced))).singleElement().isInstanceOf(AlterIsr.class);
        assertThat(step(new LeaderEvent.AlterIsrAnswered<>(0, 1, Errors.INELIGIBLE_REPLICA)))
                .isEmpty();
        assertThat(step(new LeaderEvent.Ticked<>(END))).singleElement().isInstanceOf(AlterIsr.class);

        assertThat(step(new LeaderEvent.AlterIsrAnswered<>(0, 1, Errors.NONE))).contains(new Acknowledge<>("stored"));
    }

    private void store(short acks) {
        step(new Staged<>("stored", acks, END));
        step(new Synced<>(END));
    }

    private void beginHandover() {
        step(new ReplicasChanged<>(set(0, 1, true)));
    }

    private List<LeaderEffect<String>> fetch(int node) {
        return fetch(node, END);
    }

    private List<LeaderEffect<String>> fetch(int node, long end) {
        return step(new LeaderEvent.FollowerFetched<>(node, node * 10L, leader.leaderEpoch(), end, end, 0));
    }

    private List<LeaderEffect<String>> step(LeaderEvent<String> event) {
        return leader.step(event, 0);
    }

    private static boolean resigns(LeaderEffect<String> effect) {
        return effect instanceof AlterIsr<String> it && it.resigns();
    }

    private static LeaderEffect<String> notLeader(String ticket) {
        return new Refuse<>(ticket, Errors.NOT_LEADER_OR_FOLLOWER);
    }

    private static ReplicaSet set(int leaderEpoch, int partitionEpoch, boolean handingOver) {
        return new ReplicaSet(
                leaderEpoch,
                partitionEpoch,
                NODES,
                NODES,
                2,
                Map.of(1, 10L, 2, 20L, 3, 30L),
                List.of(),
                handingOver,
                false);
    }
}
