// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.ControllerHarness;
import io.tailrace.cluster.metadata.ControllerRequest.FenceBroker;
import io.tailrace.cluster.metadata.QuorumView;
import io.tailrace.cluster.metadata.QuorumView.Member;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Votes in the metadata log while nodes stop: nodes 1 to 3 of 5 vote, and 1 leads. */
class VoteMoveTest {

    private static final QuorumView QUORUM = new QuorumView(1, 1, 0, members(1, 2, 3), members(4, 5));

    private final ControllerHarness harness = ControllerHarness.leadingThree().withNodes("a", "a", "a", "a");

    private static List<Member> members(int... nodes) {
        return IntStream.of(nodes).mapToObj(it -> new Member(it, "", 0, 0)).toList();
    }

    @Test
    void oneVoterStopsWithItsVote() {
        assertThat(VoteMove.next(QUORUM, harness.published(), Set.of(), Set.of(3), 3))
                .isEmpty();
    }

    @Test
    void theVoteOfAnAbsentNodeMovesBeforeASecondVoterStops() {
        harness.ask(new FenceBroker(2, harness.broker(2).epoch(), true));
        assertThat(VoteMove.next(QUORUM, harness.published(), Set.of(), Set.of(3, 4), 3))
                .contains(new VoteMove(OptionalInt.of(5), 2));
    }

    @Test
    void anAbsentVoterAloneKeepsItsVote() {
        harness.ask(new FenceBroker(2, harness.broker(2).epoch(), true));
        harness.ask(new FenceBroker(3, harness.broker(3).epoch(), true));
        assertThat(VoteMove.next(QUORUM, harness.published(), Set.of(), Set.of(), 3))
                .isEmpty();
    }
}
