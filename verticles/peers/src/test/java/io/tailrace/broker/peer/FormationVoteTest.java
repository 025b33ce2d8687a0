// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.peer.FormationVote.Response;
import io.tailrace.broker.peer.FormationVote.Verdict;
import java.util.List;
import org.junit.jupiter.api.Test;

class FormationVoteTest {

    private final FormationVote first = new FormationVote(1);

    private static Response blank(int node, boolean consents) {
        return new Response(node, "", consents);
    }

    @Test
    void aNodeAloneBeginsAtOnce() {
        assertThat(first.verdict(1, List.of(), true, 0, 0)).isEqualTo(new Verdict.Begin());
    }

    @Test
    void joinsTheClusterThatThereIs() {
        List<Response> told = List.of(blank(2, true), new Response(3, "c", false));
        assertThat(first.verdict(3, told, true, 0, 0)).isEqualTo(new Verdict.Join("c"));
    }

    @Test
    void waitsForMoreThanHalf() {
        assertThat(first.verdict(3, List.of(), true, 0, 0)).isInstanceOf(Verdict.Wait.class);
        assertThat(first.verdict(4, List.of(blank(2, true)), true, 0, 0)).isInstanceOf(Verdict.Wait.class);
    }

    @Test
    void asksForConsentBeforeItBegins() {
        assertThat(first.verdict(3, List.of(blank(2, false)), false, 0, 0)).isEqualTo(new Verdict.Candidate());
        assertThat(first.verdict(3, List.of(blank(2, false)), true, 0, 0)).isEqualTo(new Verdict.Candidate());
        assertThat(first.verdict(3, List.of(blank(2, true)), true, 0, 0)).isEqualTo(new Verdict.Begin());
    }

    @Test
    void usesNoConsentThatMayHaveRunOut() {
        assertThat(first.verdict(3, List.of(blank(2, true)), true, FormationVote.USE_MS, 0))
                .isEqualTo(new Verdict.Candidate());
    }

    @Test
    void leavesItToTheLowest() {
        assertThat(new FormationVote(2).verdict(3, List.of(blank(1, true)), true, 0, 0))
                .isInstanceOf(Verdict.Wait.class);
    }

    /** 1 and 2 do not see each other, 3 sees both: one of the two gets its consent. */
    @Test
    void consentsToOneAtATime() {
        FormationVote third = new FormationVote(3);
        assertThat(third.consent(1, 0)).isTrue();
        assertThat(third.consent(2, 10)).isFalse();
        assertThat(third.consent(1, 20)).isTrue();
        assertThat(third.verdict(3, List.of(blank(4, true)), true, 0, 30))
                .as("it has given its own away")
                .isInstanceOf(Verdict.Wait.class);
        assertThat(third.consent(2, 20 + FormationVote.CONSENT_MS)).isTrue();
    }

    /** 2 is a candidate when 1 starts, and greets it. */
    @Test
    void doesNotWaitForACandidateThatWillGiveWay() {
        assertThat(first.consent(2, 0)).isFalse();
        assertThat(first.verdict(3, List.of(blank(2, true)), true, 0, 10)).isEqualTo(new Verdict.Begin());
    }

    /** 2 and 3 come first, and 1 just before they begin. */
    @Test
    void aNodeThatGivesWayConsentsAtOnce() {
        FormationVote second = new FormationVote(2);
        assertThat(second.verdict(3, List.of(blank(3, false)), false, 0, 0)).isEqualTo(new Verdict.Candidate());
        assertThat(second.consent(1, 10)).isFalse();

        second.verdict(3, List.of(blank(1, false), blank(3, true)), true, 0, 20);

        assertThat(second.consent(1, 30)).isTrue();
        assertThat(second.verdict(3, List.of(blank(3, true)), true, 0, 40))
                .as("even if 1 is out of sight again")
                .isInstanceOf(Verdict.Wait.class);
    }

    @Test
    void choosesNoneOfTwoClusters() {
        List<Response> told = List.of(new Response(2, "c", false), new Response(3, "d", false));
        assertThat(first.verdict(3, told, true, 0, 0)).isInstanceOf(Verdict.Wait.class);
    }
}
