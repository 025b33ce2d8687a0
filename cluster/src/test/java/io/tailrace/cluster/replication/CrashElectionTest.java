// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import static io.tailrace.cluster.replication.CrashElection.MAX_FENCED_WAIT_MS;
import static io.tailrace.cluster.replication.CrashElection.MAX_UNSERVED_MS;
import static io.tailrace.cluster.replication.CrashElection.MAX_WAIT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.replication.CrashElection.Comparison;
import io.tailrace.cluster.replication.CrashElection.Effect;
import io.tailrace.cluster.replication.CrashElection.Event;
import io.tailrace.cluster.replication.CrashElection.OwnLog;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Node 1 is elected at time 0, as the only in-sync replica of nodes 1, 2 and 3. */
final class CrashElectionTest {

    private static final Effect LEAD = new Effect.Lead();

    private CrashElection election;
    private OwnLog log;
    private List<Integer> lastInSync = List.of();
    private List<Integer> crashed = List.of();

    @Test
    void comparesOnlyIfTheLogMayHaveLostRecords() {
        ReplicaSet alone = replicas(4, 2, 1, 2, 3);
        ReplicaSet withPeer = new ReplicaSet(4, 7, List.of(1, 2, 3), List.of(1, 2), 2, alone.brokerEpochs());
        ReplicaSet single = new ReplicaSet(4, 7, List.of(1), List.of(1), 1, Map.of(1, 1L));

        assertThat(CrashElection.startIfNeeded(1, alone, OwnLog.FOUND, false, 0))
                .isNotNull();
        assertThat(CrashElection.startIfNeeded(1, alone, OwnLog.CORRUPT, true, 0))
                .isNotNull();
        assertThat(CrashElection.startIfNeeded(1, alone, OwnLog.FOUND, true, 0)).isNull();
        assertThat(CrashElection.startIfNeeded(1, withPeer, OwnLog.FOUND, false, 0))
                .isNull();
        assertThat(CrashElection.startIfNeeded(1, single, OwnLog.CORRUPT, false, 0))
                .isNull();
    }

    @Test
    void anIncompleteLogLeavesAnIsrThatHasAnotherReplica() {
        ReplicaSet withPeer = new ReplicaSet(4, 7, List.of(1, 2), List.of(1, 2), 2, Map.of(1, 1L, 2, 2L));

        assertThat(CrashElection.startIfNeeded(1, withPeer, OwnLog.INCOMPLETE, true, 0))
                .matches(CrashElection::mustLeaveIsr);
    }

    @Test
    void anIncompleteLogHandsOverToAShorterLogWithAllCommittedRecords() {
        lastInSync = List.of(2);
        elect(OwnLog.INCOMPLETE, replicas(4, 2, 1, 2, 3));

        assertThat(round(0, notLonger(2, 3, 5), notLonger(3, 3, 6))).containsExactly(new Effect.HandOver(2, 5, false));
    }

    @Test
    void anIncompleteLogLeadsSoThatAnotherReplicaCanCatchUp() {
        lastInSync = List.of(2);
        elect(OwnLog.INCOMPLETE, replicas(4, 2, 1, 2, 3));
        Event prefix = new Event.Compared(3, new Comparison(Errors.NONE, false, 3, 9, true));

        assertThat(round(0, notLonger(2, 3, 5), prefix)).containsExactly(LEAD);
    }

    @Test
    void anIncompleteLogWaitsForAReplicaWithAllCommittedRecords() {
        lastInSync = List.of(2);
        elect(OwnLog.INCOMPLETE, replicas(4, 2, 1, 3));
        long lateMs = 10 * CrashElection.MAX_WAIT_MS;

        assertThat(round(lateMs, notLonger(3, 3, 2))).containsExactly(new Effect.KeepWaiting(List.of(2)));
        election.step(new Event.ReplicasChanged(replicas(4, 2, 1, 2, 3)), lateMs);
        assertThat(round(lateMs, down(2), notLonger(3, 3, 2))).isEmpty();
        assertThat(round(lateMs, notLonger(2, 3, 5), notLonger(3, 3, 2)))
                .containsExactly(new Effect.HandOver(2, 5, false));
    }

    @Test
    void anIncompleteLogLeadsIfItIsTheLastCopy() {
        lastInSync = List.of(2);
        elect(OwnLog.INCOMPLETE, replicas(4, 2, 1, 2, 3));

        assertThat(round(0, notLonger(2, -1, 0), notLonger(3, 3, 2))).containsExactly(LEAD);
    }

    @Test
    void aNewPartitionDoesNotWaitForNodesThatAreDown() {
        assertThat(CrashElection.startIfNeeded(1, replicas(0, 2, 1), OwnLog.NEW, false, 0))
                .isNull();
    }

    @Test
    void leadsIfNoOtherLogContinuesItsOwn() {
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2, 3));

        assertThat(round(0, notLonger(2, 3, 5), notLonger(3, 4, 900))).containsExactly(LEAD);
    }

    @Test
    void handsOverToTheHighestEpochAndThenToTheLongestLog() {
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2, 3));
        assertThat(round(0, longer(2, 3, 20), longer(3, 2, 30))).containsExactly(new Effect.HandOver(2, 20, false));

        elect(OwnLog.FOUND, replicas(4, 2, 1, 2, 3));
        assertThat(round(0, longer(2, 3, 20), longer(3, 3, 30))).containsExactly(new Effect.HandOver(3, 30, false));
    }

    @Test
    void proposesTheSuccessorUntilItHasJoinedAndThenLeavesTheIsr() {
        ReplicaSet before = replicas(4, 2, 1, 2, 3);
        elect(OwnLog.FOUND, before);
        round(0, longer(2, 3, 20), notLonger(3, 3, 5));

        election.step(new Event.ReplicasChanged(replicas(4, 2, 1, 2)), 1);
        assertThat(election.proposal()).isEqualTo(new CrashElection.Proposal(2, before));
        assertThat(election.needsComparison()).isFalse();
        assertThat(election.mustLeaveIsr()).isFalse();

        election.step(
                new Event.ReplicasChanged(
                        new ReplicaSet(4, 8, before.replicas(), List.of(1, 2), 2, before.brokerEpochs())),
                2);
        assertThat(election.proposal()).isNull();
        assertThat(election.needsComparison()).isFalse();
        assertThat(election.mustLeaveIsr()).isTrue();
    }

    @Test
    void comparesAgainIfTheSuccessorIsRejected() {
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2, 3));
        round(0, longer(2, 3, 20), longer(3, 3, 10));

        election.step(new Event.ProposalRejected(), 1);

        assertThat(election.proposal()).isNull();
        assertThat(round(2, notLonger(2, -1, 0), longer(3, 3, 10))).containsExactly(new Effect.HandOver(3, 10, false));
    }

    @Test
    void ignoresARoundDuringWhichTheReplicasChanged() {
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2));

        assertThat(round(MAX_FENCED_WAIT_MS, notLonger(2, 3, 5), new Event.ReplicasChanged(replicas(4, 2, 1, 2, 3))))
                .isEmpty();
        assertThat(asked(MAX_FENCED_WAIT_MS)).containsExactly(2, 3);
    }

    @Test
    void waitsForASilentNodeForALimitedTime() {
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2, 3));

        assertThat(round(MAX_WAIT_MS - 1, notLonger(2, 3, 5), silent(3))).isEmpty();
        assertThat(round(MAX_WAIT_MS, notLonger(2, 3, 5), silent(3)))
                .hasExactlyElementsOfTypes(Effect.StopWaiting.class, Effect.Lead.class);
    }

    @Test
    void waitsBrieflyForANodeThatIsDown() {
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2));

        assertThat(round(MAX_UNSERVED_MS - 1, notLonger(2, 3, 5), down(3))).isEmpty();
        assertThat(round(MAX_UNSERVED_MS, notLonger(2, 3, 5), down(3))).containsExactly(LEAD);
    }

    @Test
    void waitsLongForANodeThatWasInSyncUntilItCrashedAndIsDownAgain() {
        crashed = List.of(3);
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2));
        assertThat(round(MAX_WAIT_MS - 1, notLonger(2, 3, 5), down(3))).isEmpty();
        assertThat(asked(MAX_WAIT_MS - 1)).containsExactly(2, 3);
        assertThat(round(MAX_WAIT_MS, notLonger(2, 3, 5), down(3))).endsWith(LEAD);

        elect(OwnLog.FOUND, replicas(4, 2, 1, 3));
        assertThat(round(MAX_UNSERVED_MS, down(2), notLonger(3, 3, 5))).containsExactly(LEAD);
    }

    @Test
    void aNodeWithANewDiskWaitsLongForANodeThatIsDown() {
        elect(OwnLog.NEW, replicas(4, 2, 1, 2));

        assertThat(asked(MAX_WAIT_MS - 1)).containsExactly(2, 3);
        assertThat(round(MAX_WAIT_MS - 1, notLonger(2, -1, 0), down(3))).isEmpty();
        assertThat(round(MAX_WAIT_MS, notLonger(2, -1, 0), down(3))).endsWith(LEAD);
    }

    @Test
    void aLostLogWaitsForEveryReplicaWithoutALimit() {
        elect(OwnLog.LOST, replicas(4, 1, 1, 2));
        long lateMs = 1_000 * MAX_WAIT_MS;

        assertThat(round(lateMs, longer(2, 3, 5), down(3))).containsExactly(new Effect.KeepWaiting(List.of(3)));
        assertThat(election.isParked()).isTrue();

        election.step(new Event.ReplicasChanged(replicas(4, 1, 1, 2, 3)), lateMs);
        assertThat(election.isParked()).isFalse();
        assertThat(round(lateMs, longer(2, 3, 5), notLonger(3, -1, -1)))
                .as("its directory is offline")
                .isEmpty();
        assertThat(election.awaited()).containsExactly(3);
        assertThat(round(lateMs, longer(2, 3, 5), longer(3, 3, 9))).containsExactly(new Effect.HandOver(3, 9, false));
        assertThat(election.awaited()).isEmpty();
    }

    @Test
    void aLostLogLeadsIfNoReplicaHasRecords() {
        elect(OwnLog.LOST, replicas(4, 1, 1, 2, 3));
        assertThat(round(0, notLonger(2, -1, 0), notLonger(3, -1, 0))).containsExactly(LEAD);
    }

    @Test
    void aLostLogHandsOverToTheBestRunningReplicaAfterAnUncleanElection() {
        elect(OwnLog.LOST, replicas(4, 1, 1, 2));
        round(MAX_WAIT_MS, longer(2, 3, 5), down(3));

        log = OwnLog.NEW;
        assertThat(round(MAX_WAIT_MS, longer(2, 3, 5), down(3))).endsWith(new Effect.HandOver(2, 5, false));
    }

    @Test
    void aCutLogWaitsForANodeThatIsDownUnlessAnotherInSyncReplicaHasResponded() {
        lastInSync = List.of(3);
        elect(OwnLog.CUT, replicas(4, 2, 1, 2));
        assertThat(round(MAX_WAIT_MS - 1, notLonger(2, 3, 5), down(3))).isEmpty();
        assertThat(round(MAX_WAIT_MS, notLonger(2, 3, 5), down(3))).endsWith(LEAD);

        lastInSync = List.of(2, 3);
        elect(OwnLog.CUT, replicas(4, 2, 1, 2));
        assertThat(round(MAX_UNSERVED_MS, notLonger(2, 3, 5), down(3))).containsExactly(LEAD);
    }

    @Test
    void asksAFencedNodeOnlyAtFirst() {
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2));

        assertThat(asked(MAX_FENCED_WAIT_MS - 1)).containsExactly(2, 3);
        assertThat(asked(MAX_FENCED_WAIT_MS)).containsExactly(2);
    }

    @Test
    void waitsUntilAFencedNodeWithALongerLogIsActive() {
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2));
        assertThat(round(0, longer(2, 3, 10), longer(3, 3, 20))).isEmpty();
        assertThat(asked(MAX_FENCED_WAIT_MS)).containsExactly(2, 3);

        election.step(new Event.ReplicasChanged(replicas(4, 2, 1, 2, 3)), MAX_FENCED_WAIT_MS);

        assertThat(round(MAX_FENCED_WAIT_MS, longer(2, 3, 10), longer(3, 3, 20)))
                .containsExactly(new Effect.HandOver(3, 20, false));
    }

    @Test
    void neverHandsOverToAFencedNode() {
        elect(OwnLog.FOUND, replicas(4, 2, 1, 2));
        round(0, longer(2, 3, 10), longer(3, 3, 20));
        assertThat(round(MAX_WAIT_MS, longer(2, 3, 10), longer(3, 3, 20))).endsWith(new Effect.HandOver(2, 10, false));

        elect(OwnLog.CORRUPT, replicas(4, 2, 1, 2));
        assertThat(round(0, longer(2, 3, 10), longer(3, 3, 20))).isEmpty();
        assertThat(round(MAX_WAIT_MS, longer(2, 3, 10), longer(3, 3, 20)))
                .hasExactlyElementsOfTypes(Effect.GiveUp.class);
    }

    @Test
    void aCorruptLogIsReplacedByTheLongestIfRecordsNeedTwoReplicas() {
        elect(OwnLog.CORRUPT, replicas(4, 2, 1, 2, 3));

        assertThat(round(0, notLonger(2, 3, 8), notLonger(3, 3, 5))).containsExactly(new Effect.HandOver(2, 8, false));
    }

    @Test
    void aCorruptLogPrefersALogThatContinuesItAndThenAnActiveNode() {
        elect(OwnLog.CORRUPT, replicas(4, 2, 1, 2, 3));
        assertThat(round(0, notLonger(2, 4, 90), longer(3, 3, 20))).containsExactly(new Effect.HandOver(3, 20, false));

        elect(OwnLog.CORRUPT, replicas(4, 2, 1, 3));
        assertThat(round(0, longer(2, 3, 20), longer(3, 3, 20))).containsExactly(new Effect.HandOver(3, 20, false));
    }

    @Test
    void theSuccessorMustReachTheKnownEndIfOneReplicaSufficed() {
        elect(OwnLog.CORRUPT, replicas(4, 1, 1, 2, 3));
        assertThat(round(0, notLonger(2, 3, 8), notLonger(3, 3, 5))).hasExactlyElementsOfTypes(Effect.GiveUp.class);

        elect(OwnLog.CORRUPT, replicas(4, 1, 1, 2, 3));
        assertThat(round(0, longer(2, 3, 10), notLonger(3, 3, 5))).containsExactly(new Effect.HandOver(2, 10, true));
    }

    @Test
    void theSuccessorMustReachTheKnownEndIfAnotherLogIsLostToo() {
        elect(OwnLog.CORRUPT, replicas(4, 2, 1, 2, 3));

        assertThat(round(0, notLonger(2, 3, 8), notLonger(3, -1, 0))).hasExactlyElementsOfTypes(Effect.GiveUp.class);
    }

    @Test
    void aCorruptLogIsNotReplacedWhileASilentNodeMayHaveTheOnlyCopyOfARecord() {
        elect(OwnLog.CORRUPT, replicas(4, 2, 1, 2, 3));

        assertThat(round(MAX_WAIT_MS - 1, longer(2, 3, 10), down(3))).isEmpty();
        assertThat(round(MAX_WAIT_MS, longer(2, 3, 10), down(3))).hasExactlyElementsOfTypes(Effect.GiveUp.class);
    }

    @Test
    void aCorruptLogIsReplacedWithoutASilentNodeIfTheOthersHaveEachCommittedRecord() {
        elect(OwnLog.CORRUPT, replicas(4, 3, 1, 2, 3));

        assertThat(round(MAX_WAIT_MS - 1, notLonger(2, 3, 10), silent(3))).isEmpty();
        assertThat(round(MAX_WAIT_MS, notLonger(2, 3, 10), silent(3)))
                .containsExactly(new Effect.HandOver(2, 10, false));
    }

    private void elect(OwnLog ownLog, ReplicaSet replicas) {
        log = ownLog;
        election = Objects.requireNonNull(CrashElection.startIfNeeded(1, replicas, ownLog, false, 0));
    }

    /** Starts a round, and returns the nodes that are asked. */
    private List<Integer> asked(long nowMs) {
        assertThat(election.needsComparison()).isTrue();
        return election.step(new Event.RoundStarted(log, lastInSync, crashed), nowMs).stream()
                .map(effect -> ((Effect.Ask) effect).node())
                .toList();
    }

    /** Runs a whole round, and returns its decision. */
    private List<Effect> round(long nowMs, Event... events) {
        assertThat(asked(nowMs)).isNotEmpty();
        for (Event event : events) {
            assertThat(election.step(event, nowMs)).isEmpty();
        }
        return election.step(new Event.RoundEnded(log), nowMs);
    }

    private static ReplicaSet replicas(int leaderEpoch, int minInSync, Integer... active) {
        Map<Integer, Long> brokerEpochs =
                Stream.of(active).collect(Collectors.toMap(Function.identity(), Integer::longValue));
        return new ReplicaSet(leaderEpoch, 7, List.of(1, 2, 3), List.of(1), minInSync, brokerEpochs);
    }

    private static Event longer(int node, int lastEpoch, long endOffset) {
        return new Event.Compared(node, new Comparison(Errors.NONE, true, lastEpoch, endOffset));
    }

    private static Event notLonger(int node, int lastEpoch, long endOffset) {
        return new Event.Compared(node, new Comparison(Errors.NONE, false, lastEpoch, endOffset));
    }

    private static Event silent(int node) {
        return new Event.Unanswered(node, false);
    }

    private static Event down(int node) {
        return new Event.Unanswered(node, true);
    }
}
