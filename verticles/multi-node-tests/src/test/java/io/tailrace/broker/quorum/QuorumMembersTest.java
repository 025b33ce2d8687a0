// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import static io.tailrace.broker.quorum.TestQuorum.voter;
import static io.tailrace.support.Eventually.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.quorum.QuorumConfig.Voter;
import io.tailrace.cluster.metadata.QuorumView;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The voters and observers of the metadata log, while nodes join, die and leave. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("cluster")
class QuorumMembersTest {

    @TempDir
    Path dir;

    private static List<Integer> ids(List<QuorumView.Member> members) {
        return members.stream().map(QuorumView.Member::nodeId).toList();
    }

    @Test
    void growsFromOneToThreeVotersAndAnObserverAndOutlivesItsLeader() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startOneAndThoseThatMayJoin(4);
            quorum.append("before");
            for (int node = 2; node <= 4; node++) {
                quorum.admit(node, 3);
            }
            quorum.append("after");
            for (int node = 1; node <= 4; node++) {
                quorum.awaitTexts(node, "before", "after");
            }
            QuorumView view = quorum.view();
            assertThat(view.term()).isPositive();
            assertThat(ids(view.voters())).containsExactly(1, 2, 3);
            assertThat(ids(view.observers())).containsExactly(4);

            int before = quorum.leaderId();
            quorum.stop(before);
            quorum.append("without that one");
            for (int node = 2; node <= 4; node++) {
                if (node != before) {
                    quorum.awaitTexts(node, "before", "after", "without that one");
                }
            }
            assertThat(quorum.view().term()).isGreaterThan(view.term());
        }
    }

    /** Silence alone would have them wait for longer than this test does. */
    @Test
    void aLeaderWhoseProcessEndsIsSucceededAtOnce() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir, 600_000)) {
            quorum.startOneAndThoseThatMayJoin(4);
            for (int node = 2; node <= 4; node++) {
                quorum.admit(node, 3);
            }
            quorum.append("before");
            quorum.awaitTexts(2, "before");
            quorum.awaitTexts(3, "before");

            quorum.end(1);

            quorum.append("after");
            quorum.awaitTexts(2, "before", "after");
            assertThat(quorum.leaderId()).isIn(2, 3);
        }
    }

    /** Its name comes first, but the other one would refuse it, and have spent its own chance by that. */
    @Test
    void aVoterWithAShorterLogLetsTheOtherGoFirst() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir, 600_000)) {
            quorum.startOneAndThoseThatMayJoin(3);
            quorum.admit(2, 3);
            quorum.admit(3, 3);
            quorum.append("before");
            quorum.awaitTexts(2, "before");
            quorum.cut(1, 2);
            quorum.append("not known to 2");

            quorum.end(1);

            quorum.append("after");
            assertThat(quorum.leaderId()).isEqualTo(3);
            quorum.awaitTexts(2, "before", "not known to 2", "after");
        }
    }

    /** As after a power cut. The first node finds no other; a wait for silence would take longer than this test. */
    @Test
    void theVoterThatMakesTheMajorityBringsAboutTheFirstElection() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir, 600_000)) {
            quorum.startOneAndThoseThatMayJoin(3);
            quorum.admit(2, 3);
            quorum.admit(3, 3);
            quorum.append("before");
            quorum.awaitTexts(2, "before");
            quorum.awaitTexts(3, "before");
            for (int node = 1; node <= 3; node++) {
                quorum.stop(node);
            }

            quorum.startAgain(3);
            quorum.startAgain(2);

            quorum.append("after");
            quorum.awaitTexts(3, "before", "after");
        }
    }

    @Test
    void anObserverVotesInThePlaceOfAVoterThatIsExpelled() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startOneAndThoseThatMayJoin(4);
            for (int node = 2; node <= 4; node++) {
                quorum.admit(node, 3);
            }
            quorum.append("a");
            quorum.awaitTexts(4, "a");
            quorum.stop(2);
            // An observer that was started as one, too.
            quorum.stop(4);
            quorum.startAgain(4);
            quorum.append("b");
            quorum.awaitTexts(4, "a", "b");

            quorum.expel(2, 3);

            assertThat(ids(quorum.view().voters())).containsExactly(1, 3, 4);
            assertThat(quorum.view().observers()).isEmpty();
            quorum.stop(quorum.leaderId() == 4 ? 1 : quorum.leaderId());
            quorum.append("with the vote of the fourth");
        }
    }

    /** Two voters and an observer. The observer gets a vote, a voter loses its own, and the log no longer needs that node. */
    @Test
    void votesAreGivenAndTakenWhileTheLogGoesOn() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startOneAndThoseThatMayJoin(3);
            quorum.admit(2, 2);
            quorum.admit(3, 2);
            quorum.append("a");

            quorum.setVote(3, true);
            assertThat(ids(quorum.view().voters())).containsExactly(1, 2, 3);

            int other = quorum.leaderId() == 1 ? 2 : 1;
            quorum.setVote(other, false);
            assertThat(ids(quorum.view().voters())).hasSize(2).doesNotContain(other);
            assertThat(ids(quorum.view().observers())).containsExactly(other);
            quorum.append("b");
            quorum.awaitTexts(other, "a", "b");
        }
    }

    /** With two voters every entry and every election needs both. */
    @Test
    void aVoteCountsAtOnceAndWithoutAnElection() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startOneAndThoseThatMayJoin(2);
            RatisMetadataLog first = quorum.log(1);
            quorum.admit(2, 1);
            quorum.append("a");
            quorum.awaitTexts(2, "a");
            long term = first.describe().term();

            quorum.setVote(2, true);
            TestQuorum.append(first, "b");
            assertThat(first.describe().term()).isEqualTo(term);

            quorum.resign(1);
            quorum.listener(2).await(() -> quorum.listener(2).leader() == 2);
            TestQuorum.append(quorum.log(2), "c");
            quorum.awaitTexts(1, "a", "b", "c");
        }
    }

    @Test
    void votesGoToAndFroAsFastAsTheyAreAskedFor() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startOneAndThoseThatMayJoin(4);
            for (int node = 2; node <= 4; node++) {
                quorum.admit(node, 3);
            }
            for (int round = 0; round < 5; round++) {
                quorum.setVote(4, true);
                quorum.setVote(4, false);
                quorum.append("round " + round);
            }
            assertThat(ids(quorum.view().voters())).containsExactly(1, 2, 3);
            // The one that observes again must not stand for election.
            quorum.resign(quorum.leaderId());
            quorum.listener(4).await(() -> quorum.listener(4).texts().size() == 5);
        }
    }

    /** To Ratis it is a follower at first: one that stands for election finds no vote of its own, and ends itself. */
    @Test
    void anObserverOutlivesALossOfAllVoters() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startOneAndThoseThatMayJoin(3);
            quorum.admit(2, 2);
            quorum.admit(3, 2);
            quorum.append("a");
            quorum.awaitTexts(3, "a");
            // Twice: with the first leader that comes after, Ratis begins to watch for its silence.
            for (int round = 0; round < 2; round++) {
                quorum.stop(1);
                quorum.stop(2);
                quorum.startAgain(1);
                quorum.startAgain(2);
                quorum.append("b" + round);
            }
            quorum.awaitTexts(3, "a", "b0", "b1");
        }
    }

    /** A sole voter has no successor that would resume the replication. Node 3 does not run. */
    @Test
    void aFailedJoinCutsNoObserverOff() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir, 500)) {
            quorum.startOneAndThoseThatMayJoin(2);
            quorum.admit(2, 0);
            quorum.append("a");
            quorum.awaitTexts(2, "a");

            assertThat(failureOf(quorum.log(1).admit(3, "dir3", voter(3).address(), 3)))
                    .contains("NOPROGRESS");

            quorum.append("b");
            quorum.awaitTexts(2, "a", "b");
        }
    }

    /** Ratis misses a node only after the election timeout, so that is shorter here than the stop of a node. */
    @Test
    void aDeadObserverBlocksNoOtherNode() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir, 500)) {
            quorum.startOneAndThoseThatMayJoin(5);
            for (int node = 2; node <= 4; node++) {
                quorum.admit(node, 3);
            }
            quorum.append("a");
            quorum.awaitTexts(4, "a");
            quorum.stop(4);

            quorum.admit(5, 3);

            assertThat(ids(quorum.view().observers())).containsExactly(4, 5);
            quorum.append("b");
            quorum.awaitTexts(5, "a", "b");
        }
    }

    @Test
    void aNodeThatLostItsDiskTakesItsOwnPlace() throws Exception {
        Voter again = new Voter(2, "otherDisk", voter(2).address());
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startOneAndThoseThatMayJoin(3);
            quorum.admit(2, 3);
            quorum.admit(3, 3);
            quorum.append("a");
            quorum.awaitTexts(2, "a");
            quorum.stop(2);

            quorum.startAgain(again, "n2again");
            quorum.admit(again, 3);

            quorum.awaitTexts(2, "a");
            assertThat(quorum.view().voters())
                    .extracting(QuorumView.Member::directoryId)
                    .containsExactly("dir1", "otherDisk", "dir3");
        }
    }

    @Test
    void aNodeThatLostItsDiskDoesNotCountAsItsFormerSelf() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startVoters(3);
            quorum.append("a");
            int leader = quorum.leaderId();
            int emptied = leader % 3 + 1;
            quorum.stop(emptied);
            quorum.startAgain(new Voter(emptied, "otherDisk", voter(emptied).address()), "again");
            quorum.stop(emptied % 3 + 1);

            assertThatThrownBy(() -> TestQuorum.append(quorum.log(leader), "b"))
                    .isInstanceOfAny(ExecutionException.class, TimeoutException.class);
            assertThat(quorum.listener(emptied).texts()).isEmpty();
        }
    }

    /** With this election timeout, node 1 does not notice that it is alone. */
    @Test
    void aLeaderWithoutItsMajorityBeginsNoChange() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir, 600_000)) {
            quorum.startOneAndThoseThatMayJoin(3);
            quorum.admit(2, 3);
            quorum.admit(3, 3);
            quorum.append("a");
            quorum.stop(2);
            quorum.stop(3);
            quorum.startAgain(new Voter(2, "otherDisk", voter(2).address()), "emptied");
            RatisMetadataLog leader = quorum.log(1);

            assertThat(failureOf(leader.admit(2, "otherDisk", voter(2).address(), 3)))
                    .contains("no majority");
            assertThat(failureOf(leader.expel(2, 3))).contains("no majority");
            assertThat(failureOf(leader.setVote(2, false))).contains("no majority");

            assertThat(leader.describe().voters())
                    .extracting(QuorumView.Member::directoryId)
                    .containsExactly("dir1", "dir2", "dir3");
            assertThat(quorum.listener(2).texts()).isEmpty();
            // One disk that is mounted again restores the majority.
            quorum.stop(2);
            quorum.startAgain(2);
            quorum.append("b");
        }
    }

    @Test
    void aChangeThatWouldLeaveNoMajorityIsRefused() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir, 600_000)) {
            quorum.startOneAndThoseThatMayJoin(4);
            for (int node = 2; node <= 4; node++) {
                quorum.admit(node, 3);
            }
            quorum.stop(3);
            quorum.stop(4);
            RatisMetadataLog leader = quorum.log(1);

            assertThat(failureOf(leader.expel(2, 3))).contains("no majority");
            assertThat(failureOf(leader.setVote(2, false))).contains("no majority");
            assertThat(failureOf(leader.setVote(4, true))).contains("no majority");

            quorum.setVote(3, false);
            quorum.append("a");
            assertThat(quorum.view().voterIds()).containsExactly(1, 2);
        }
    }

    @Test
    void aChangeDoesNotUndoOneThatOvertookIt() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir, 600_000)) {
            quorum.startOneAndThoseThatMayJoin(4);
            quorum.admit(2, 5);
            CompletableFuture<Void> released = new CompletableFuture<>();
            CompletableFuture<Void> held = quorum.holdNextVoteRequest(1, released);
            CompletionStage<Void> late = quorum.log(1).admit(4, "dir4", voter(4).address(), 5);
            assertThat(held).succeedsWithin(TIMEOUT);

            quorum.admit(3, 5);
            released.complete(null);

            assertThat(failureOf(late)).matches(RatisMetadataLog::isConcurrentChange);
            assertThat(quorum.view().voterIds()).containsExactly(1, 2, 3);
        }
    }

    /** Node 2 does not run, so its admission stays pending. A joining node gets only the message of the failure. */
    @Test
    void theFailureOfASecondChangeSaysThatOneIsInProgress() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir, 600_000)) {
            quorum.startOneAndThoseThatMayJoin(1);
            quorum.append("a");

            CompletionStage<Void> first = quorum.log(1).admit(2, "dir2", voter(2).address(), 3);

            assertThat(failureOf(quorum.log(1).admit(3, "dir3", voter(3).address(), 3)))
                    .matches(RatisMetadataLog::isConcurrentChange);
            assertThat(first).isNotDone();
        }
    }

    private static String failureOf(CompletionStage<Void> change) throws Exception {
        return change.handle((done, failure) -> failure == null ? "none" : failure.getMessage())
                .toCompletableFuture()
                .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
}
