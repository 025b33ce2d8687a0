// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.peer.FormationVote.Response;
import io.tailrace.broker.peer.FormationVote.Round;
import io.tailrace.broker.peer.FormationVote.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FormationVoteTest {

    private static final List<PeerAddress> NAME = List.of(new PeerAddress("nodes", 9192));
    private static final List<PeerAddress> THREE = List.of(address(1), address(2), address(3));

    /** Any two nodes begin, so that the rules of consent show by themselves. */
    private static final Founders ANY_TWO = new Founders(List.of(), 2, Integer.MAX_VALUE);

    private final FormationVote first = new FormationVote(1, ANY_TWO);

    private static PeerAddress address(int node) {
        return new PeerAddress("node-" + node, 9192);
    }

    private static Verdict verdict(
            FormationVote vote, List<Response> responses, boolean asked, long tookMs, long nowMs) {
        return vote.verdict(new Round(responses, List.of(), asked, tookMs), nowMs);
    }

    /** The verdict of a node to which the others consent. */
    private static Verdict verdict(int node, List<PeerAddress> listed, int beginNodes, int... others) {
        List<PeerAddress> silent = new ArrayList<>(listed);
        silent.removeAll(NAME);
        silent.remove(address(node));
        IntStream.of(others).forEach(it -> silent.remove(address(it)));
        List<Response> responses =
                IntStream.of(others).mapToObj(it -> blank(it, true)).toList();
        return new FormationVote(node, Founders.of(listed, address(node), beginNodes))
                .verdict(new Round(responses, silent, true, 0), 0);
    }

    private static void assertWaits(Verdict verdict, String why) {
        assertThat(verdict).isInstanceOfSatisfying(Verdict.Wait.class, it -> assertThat(it.why())
                .contains(why));
    }

    private static Response blank(int node, boolean consents) {
        return new Response(node, "", consents, 0);
    }

    @Test
    void waitsForTheFoundersThatAnotherNodeCounts() {
        FormationVote vote = new FormationVote(1, Founders.of(NAME, address(1), 2));
        Response countsThree = new Response(2, "", true, 3);

        assertWaits(verdict(vote, List.of(countsThree), true, 0, 0), "no response from nodes [3]");
        assertThat(verdict(vote, List.of(countsThree, blank(3, false)), true, 0, 0))
                .isEqualTo(new Verdict.Candidate());
        assertThat(verdict(vote, List.of(new Response(2, "", true, 2)), true, 0, 0))
                .as("node 2 has restarted with a lower number")
                .isEqualTo(new Verdict.Begin());
    }

    @Test
    void aRestoredNodeBeginsWithAMajority() {
        FormationVote vote = new FormationVote(2, Founders.of(THREE, address(2), 0));
        vote.restored();

        assertWaits(vote.verdict(new Round(List.of(), List.of(address(1), address(3)), true, 0), 0), "only 1 of 2");
        assertThat(vote.verdict(new Round(List.of(blank(3, true)), List.of(address(1)), true, 0), 0))
                .isEqualTo(new Verdict.Begin());
    }

    @Test
    void aNodeThatMustNotBeginNeitherBeginsNorConsentsButJoins() {
        FormationVote vote = new FormationVote(2, Founders.of(THREE, address(2), -1));
        vote.restored();

        assertWaits(verdict(1, THREE, -1, 2, 3), "cluster.begin.nodes=-1");
        assertWaits(verdict(vote, List.of(blank(3, true)), true, 0, 0), "cluster.begin.nodes=-1");
        assertThat(vote.consent(1, 0)).isFalse();
        assertThat(verdict(vote, List.of(new Response(3, "a", false, 0)), false, 0, 0))
                .isEqualTo(new Verdict.Join("a"));
    }

    @Test
    void aNodeAloneBeginsAtOnce() {
        assertThat(verdict(1, List.of(), 0)).isEqualTo(new Verdict.Begin());
    }

    @Test
    void joinsTheClusterThatThereIs() {
        List<Response> told = List.of(blank(2, true), new Response(3, "c", false, 0));
        assertThat(verdict(first, told, true, 0, 0)).isEqualTo(new Verdict.Join("c"));
    }

    @Test
    void waitsForEveryListedNode() {
        assertWaits(verdict(1, THREE, 0, 2), "no response from [node-3:9192]");
        assertWaits(verdict(1, THREE, 3, 2, 4), "no response from [node-3:9192]");
        assertThat(verdict(1, THREE, 0, 2, 3)).isEqualTo(new Verdict.Begin());
    }

    @Test
    void theFirstOfAListBeginWithoutTheOthersIfToldTo() {
        assertThat(verdict(1, THREE, 2, 2)).isEqualTo(new Verdict.Begin());
        assertWaits(verdict(2, THREE, 2, 3), "no response from [node-1:9192]");
    }

    @Test
    void listedNodesMayHaveAnyIds() {
        List<PeerAddress> listed = List.of(address(101), address(205), address(309));
        assertThat(verdict(101, listed, 0, 205, 309)).isEqualTo(new Verdict.Begin());
        assertThat(verdict(101, listed, 3, 205, 309)).isEqualTo(new Verdict.Begin());
        assertThat(verdict(101, listed.subList(1, 3), 3, 205, 309)).isEqualTo(new Verdict.Begin());
    }

    @Test
    void behindANameOnlyTheLowestIdsBegin() {
        assertWaits(verdict(4, NAME, 3, 5, 6), "only the node ids up to cluster.begin.nodes=3");
        assertWaits(verdict(2, NAME, 1), "only the node ids up to cluster.begin.nodes=1");
        assertWaits(verdict(1, NAME, 3, 2, 4, 5), "no response from nodes [3]");
        assertThat(verdict(1, NAME, 3, 2, 3)).isEqualTo(new Verdict.Begin());
        assertThat(verdict(0, NAME, 3, 1, 2)).isEqualTo(new Verdict.Begin());
    }

    @Test
    void consentsToNobodyAfterItHasBegun() {
        assertThat(verdict(first, List.of(blank(2, true)), true, 0, 0)).isEqualTo(new Verdict.Begin());
        assertThat(first.consent(0, 2 * FormationVote.CONSENT_MS)).isFalse();
    }

    @Test
    void asksForConsentBeforeItBegins() {
        assertThat(verdict(first, List.of(blank(2, false)), false, 0, 0)).isEqualTo(new Verdict.Candidate());
        assertThat(verdict(first, List.of(blank(2, false)), true, 0, 0)).isEqualTo(new Verdict.Candidate());
        assertThat(verdict(first, List.of(blank(2, true)), true, 0, 0)).isEqualTo(new Verdict.Begin());
    }

    @Test
    void usesNoConsentThatMayHaveRunOut() {
        assertThat(verdict(first, List.of(blank(2, true)), true, FormationVote.USE_MS, 0))
                .isEqualTo(new Verdict.Candidate());
    }

    @Test
    void leavesItToTheLowest() {
        assertThat(verdict(new FormationVote(2, ANY_TWO), List.of(blank(1, true)), true, 0, 0))
                .isInstanceOf(Verdict.Wait.class);
    }

    /** 1 and 2 do not see each other, 3 sees both: one of the two gets its consent. */
    @Test
    void consentsToOneAtATime() {
        FormationVote third = new FormationVote(3, ANY_TWO);
        assertThat(third.consent(1, 0)).isTrue();
        assertThat(third.consent(2, 10)).isFalse();
        assertThat(third.consent(1, 20)).isTrue();
        assertThat(verdict(third, List.of(blank(4, true)), true, 0, 30))
                .as("it has given its own away")
                .isInstanceOf(Verdict.Wait.class);
        assertThat(third.consent(2, 20 + FormationVote.CONSENT_MS)).isTrue();
    }

    /** 2 is a candidate when 1 starts, and greets it. */
    @Test
    void doesNotWaitForACandidateThatWillGiveWay() {
        assertThat(first.consent(2, 0)).isFalse();
        assertThat(verdict(first, List.of(blank(2, true)), true, 0, 10)).isEqualTo(new Verdict.Begin());
    }

    /** 2 and 3 come first, and 1 just before they begin. */
    @Test
    void aNodeThatGivesWayConsentsAtOnce() {
        FormationVote second = new FormationVote(2, ANY_TWO);
        assertThat(verdict(second, List.of(blank(3, false)), false, 0, 0)).isEqualTo(new Verdict.Candidate());
        assertThat(second.consent(1, 10)).isFalse();

        verdict(second, List.of(blank(1, false), blank(3, true)), true, 0, 20);

        assertThat(second.consent(1, 30)).isTrue();
        assertThat(verdict(second, List.of(blank(3, true)), true, 0, 40))
                .as("even if 1 is out of sight again")
                .isInstanceOf(Verdict.Wait.class);
    }

    @Test
    void choosesNoneOfTwoClusters() {
        List<Response> told = List.of(new Response(2, "c", false, 0), new Response(3, "d", false, 0));
        assertThat(verdict(first, told, true, 0, 0)).isInstanceOf(Verdict.Wait.class);
    }
}
