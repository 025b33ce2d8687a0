// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A voter whose role in the metadata log has changed while it was down or cut off. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("cluster")
class ReturningVoterTest {

    @TempDir
    Path dir;

    @Test
    void aVoterThatWasExpelledWhileDownIsAdmittedAgain() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            int node = startFollower(quorum);
            quorum.stop(node);
            quorum.expel(node, 3);

            quorum.startAgain(node);
            quorum.awaitCandidacy(node, quorum.leaderId());
            quorum.admit(node, 3);

            assertFollows(quorum, node);
        }
    }

    @Test
    void aVoterThatHasReplayedItsRemovalWaitsForItsAdmission() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            int node = startFollower(quorum);
            quorum.stop(node);
            quorum.expel(node, 3);
            // The removal and the admission must not fit in one request.
            quorum.append("x".repeat(1 << 20));
            quorum.append("y".repeat(1 << 20));
            quorum.startAgain(node);
            RatisMetadataLog log = quorum.log(node);
            for (int other = 1; other <= 3; other++) {
                quorum.cutWhile(other, node, () -> !log.describe().voterIds().contains(node));
            }
            Executor afterElectionTimeout =
                    CompletableFuture.delayedExecutor(4L * QuorumConfig.SILENCE_MS, TimeUnit.MILLISECONDS);
            CompletableFuture<Void> healed = CompletableFuture.runAsync(quorum::heal, afterElectionTimeout);

            quorum.admit(node, 3);
            healed.join();

            assertFollows(quorum, node);
        }
    }

    @Test
    void aVoterThatLostItsVoteWhileCutOffObserves() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            int node = startFollower(quorum);
            cutOff(quorum, node);
            quorum.setVote(node, false);

            quorum.awaitCandidacy(node, quorum.leaderId());
            quorum.heal();

            assertFollows(quorum, node);
        }
    }

    /** Starts three voters, and returns a follower that has caught up. */
    private static int startFollower(TestQuorum quorum) throws Exception {
        quorum.startVoters(3);
        quorum.append("before");
        int node = quorum.leaderId() % 3 + 1;
        quorum.awaitTexts(node, "before");
        return node;
    }

    /** Drops the requests to a node. Its own requests are still answered. */
    private static void cutOff(TestQuorum quorum, int node) {
        for (int other = 1; other <= 3; other++) {
            quorum.cut(other, node);
        }
    }

    private static void assertFollows(TestQuorum quorum, int node) throws Exception {
        RecordingListener listener = quorum.listener(node);
        quorum.append("after");
        listener.await(() -> listener.texts().contains("after"));
        assertThat(listener.failure()).isEmpty();
    }
}
