// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.peer.FormationMachine.Effect;
import io.tailrace.broker.peer.FormationMachine.State;
import io.tailrace.broker.peer.FormationMessages.Join;
import io.tailrace.broker.peer.FormationMessages.Reply;
import io.tailrace.broker.peer.FormationVote.Verdict;
import io.tailrace.cluster.metadata.QuorumView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Node 2 is under test, and other machines respond to its greetings. */
class FormationMachineTest {

    private static final Map<Integer, PeerAddress> OTHERS = Map.of(1, address(1), 3, address(3));
    private static final QuorumView EMPTY = view(-1, 0);
    private static final QuorumView LED = view(1, 2, "d1", "d2", "d3");
    private static final QuorumView LEADERLESS = view(-1, 2, "d1", "d2", "d3");
    private static final Effect ASK = new Effect.AskToJoin(address(1), new Join(2, "d2", address(2), "c", false));

    private final FormationMachine leader = started(1, "c", "d1");
    private final FormationMachine node = started(2, "c", "d2");

    @Test
    void anEmptyNodeTakesTheClusterOfAnother() {
        FormationMachine empty = machine(2);

        assertThat(empty.discover(replies(reply(leader, LED)), false, 0, 0)).isEqualTo(new Verdict.Join("c"));
        assertThat(empty.hello(false).clusterId()).isEqualTo("c");
        assertThat(empty.state()).isEqualTo(State.DISCOVERING);
    }

    @Test
    void aNodeWithoutStorageOrWithoutItsLogNeitherBeginsNorConsents() {
        FormationMachine observer = machine(1);
        observer.onlyObserve();
        FormationMachine damaged = machine(1);
        damaged.onlyJoin();
        Replies consents = replies(askForConsent(machine(2)), askForConsent(machine(3)));

        assertThat(machine(1).discover(consents, true, 0, 0)).isEqualTo(new Verdict.Begin());
        assertThat(askForConsent(observer)).isEqualTo(Reply.ANONYMOUS);
        assertThat(askForConsent(damaged).consents()).isFalse();
        assertThat(observer.discover(consents, true, 0, 0)).isInstanceOf(Verdict.Wait.class);
        assertThat(damaged.discover(consents, true, 0, 0)).isInstanceOf(Verdict.Wait.class);
    }

    @Test
    void aNodeAsksUntilItIsAdmittedAlthoughItsOldLogListsIt() {
        Reply absent = reply(leader, view(1, 2, "d1"));
        assertThat(round(LEADERLESS, absent)).containsExactly(ASK);
        assertThat(node.state()).isEqualTo(State.JOINING);

        node.joinEnded(false);
        assertThat(round(LED, absent)).containsExactly(ASK);
        assertThat(node.state()).isEqualTo(State.RETRYING);

        node.joinEnded(true);
        assertThat(round(LED, reply(leader, LED))).isEmpty();
        assertThat(node.state()).isEqualTo(State.MEMBER);
    }

    @Test
    void aNodeAsksTheLeaderWhateverOtherJoiningNodesBelieve() {
        for (int id = 4; id < 20; id++) {
            Reply outdated = reply(started(id, "c", "new"), view(3, 1, "d1", "d2", "d3"));

            assertThat(round(view(3, 1), outdated, reply(leader, view(1, 2, "d1"))))
                    .containsExactly(ASK);
        }
    }

    @Test
    void anElectedNodeStopsAsking() {
        node.joinEnded(false);

        assertThat(round(view(2, 3, "d1", "d2"))).isEmpty();
        assertThat(node.state()).isEqualTo(State.MEMBER);
    }

    @Test
    void aMemberGreetsInEveryTwelfthRoundWhileAllIsWell() {
        round(LED, reply(leader, LED));
        for (int i = 0; i < 11; i++) {
            assertThat(node.beginRound(LED, true).greets()).isFalse();
        }
        assertThat(node.beginRound(LED, true).greets()).isTrue();

        round(LED, reply(leader, LED));
        assertThat(node.beginRound(LED, false).greets()).isTrue();
        assertThat(node.beginRound(LEADERLESS, true).greets()).isTrue();
        node.heardFrom("other");
        assertThat(node.beginRound(LED, true).greets()).isTrue();
    }

    @Test
    void onlyACurrentLeaderOfItsClusterRemovesAMember() {
        assertThat(round(LED, reply(leader, view(1, 1, "d1")))).isEmpty();
        assertThat(round(LED, reply(started(1, "other", "d1"), view(1, 2, "d1"))))
                .isEmpty();

        assertThat(round(LED, reply(leader, view(1, 2, "d1")))).containsExactly(new Effect.Leave());
        assertThat(node.isStopped()).isTrue();
    }

    @Test
    void aDisplacedMemberReportsItOnceAndAsksAgain() {
        Reply displaced = reply(leader, view(1, 2, "d1", "copy"));
        assertThat(round(LED, displaced)).hasExactlyElementsOfTypes(Effect.ReportDisplacement.class);
        assertThat(node.state()).isEqualTo(State.REJOINING);
        assertThat(round(LED, displaced)).containsExactly(ASK);
        assertThat(node.displacement()).isPresent();

        node.joinEnded(true);
        assertThat(round(LED, reply(leader, LED))).isEmpty();
        assertThat(node.displacement()).isEmpty();
    }

    @Test
    void aSecondProcessIsRefusedBeforeItJoins() {
        assertThat(round(EMPTY, duplicate())).hasExactlyElementsOfTypes(Effect.Refuse.class);
        assertThat(node.isStopped()).isTrue();
    }

    @Test
    void aMemberOutlastsASecondProcess() {
        assertThat(round(LED, duplicate())).isEmpty();
        assertThat(round(LEADERLESS, duplicate())).hasExactlyElementsOfTypes(Effect.ReportDisplacement.class);
        assertThat(node.isStopped()).isFalse();
    }

    @Test
    void aMemberFromBeforeARecoveryIsRefused() {
        assertThat(round(LED, reply(started(1, "c#1#1", "d1"), LED))).hasExactlyElementsOfTypes(Effect.Refuse.class);
    }

    @Test
    void aWaitIsReportedLateAndOnceForEachReason() {
        Reply first = reply(started(1, "c", "new"), EMPTY);
        Reply third = reply(started(3, "c", "new"), EMPTY);

        assertThat(round(LEADERLESS, first)).isEmpty();
        assertThat(round(LEADERLESS, first))
                .containsExactly(new Effect.ReportWait("no other node that answers knows a controller"));
        assertThat(round(LEADERLESS, first)).isEmpty();
        assertThat(round(LEADERLESS, first, third))
                .singleElement()
                .asString()
                .contains("The voters [1, 3] have new directories");
    }

    private List<Effect> round(QuorumView own, Reply... replies) {
        return node.endRound(node.beginRound(own, false), replies(replies), own, OTHERS);
    }

    private Reply reply(FormationMachine from, QuorumView view) {
        return from.reply(node.hello(false), Optional.empty(), view, Map.of(), 0);
    }

    private Reply duplicate() {
        return leader.reply(node.hello(false), Optional.of(address(9)), LED, Map.of(), 0);
    }

    private static Reply askForConsent(FormationMachine asked) {
        return asked.reply(machine(1).hello(true), Optional.empty(), EMPTY, Map.of(), 0);
    }

    private static Replies replies(Reply... replies) {
        Map<PeerAddress, List<PeerAddress>> listed = new HashMap<>();
        Map<PeerAddress, Reply> byAddress = new HashMap<>();
        for (Reply reply : replies) {
            PeerAddress address = reply.sender().orElseThrow().address();
            listed.put(address, List.of(address));
            byAddress.put(address, reply);
        }
        return new Replies(listed, byAddress, true);
    }

    private static FormationMachine started(int id, String clusterId, String directoryId) {
        FormationMachine machine = machine(id);
        machine.takePart(clusterId, directoryId);
        return machine;
    }

    private static FormationMachine machine(int id) {
        return new FormationMachine(
                new NodeEndpoints(id, address(id), "bus" + id, true),
                Founders.of(List.of(address(1), address(2), address(3)), address(id), 0));
    }

    /** @param directories those of the voters, from node 1 on */
    private static QuorumView view(int leaderId, long term, String... directories) {
        List<QuorumView.Member> voters = IntStream.range(0, directories.length)
                .mapToObj(i -> new QuorumView.Member(i + 1, directories[i], 1, 0))
                .toList();
        return new QuorumView(leaderId, term, 1, voters, List.of());
    }

    private static PeerAddress address(int id) {
        return new PeerAddress("node" + id, 9192);
    }
}
