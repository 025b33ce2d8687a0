// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import static io.tailrace.broker.quorum.TestQuorum.append;
import static io.tailrace.broker.quorum.TestQuorum.voter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cluster.metadata.QuorumView;
import io.tailrace.support.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT)
@Tag("cluster")
class RatisMetadataLogTest {

    private static final long NEVER = Long.MAX_VALUE;

    @TempDir
    Path dir;

    private RatisMetadataLog alone(long snapshotBytes) {
        return new RatisMetadataLog(QuorumConfig.single(dir, "cluster", voter(1), snapshotBytes), PeerTransport.none());
    }

    @Test
    void startsAlsoIfAFullDiskHasTakenTheVote() throws Exception {
        RecordingListener first = new RecordingListener();
        try (RatisMetadataLog log = alone(NEVER)) {
            log.start(first);
            first.await(() -> first.leader() == 1);
            append(log, "a");
        }
        RecordingListener second = new RecordingListener();
        try (RatisMetadataLog log = alone(NEVER)) {
            log.start(second);
            second.await(() -> second.leader() == 1);
        }
        emptyTheVote(dir);

        RecordingListener third = new RecordingListener();
        try (RatisMetadataLog log = alone(NEVER)) {
            log.start(third);
            third.await(() -> third.leader() == 1);
            append(log, "b");
            third.await(() -> third.texts().equals(List.of("a", "b")));
        }
    }

    @Test
    void rejectsAnEntryOfAnEarlierTermAndKeepsLeading() throws Exception {
        RecordingListener listener = new RecordingListener();
        try (RatisMetadataLog log = alone(NEVER)) {
            log.start(listener);
            listener.await(() -> listener.leader() == 1);
            long term = log.describe().term();

            assertThatThrownBy(log.append(term - 1, new byte[] {'a'}).toCompletableFuture()::get)
                    .hasMessageContaining("earlier term");

            log.append(term, new byte[] {'b'}).toCompletableFuture().get();
            assertThat(listener.texts()).containsExactly("b");
        }
    }

    /** Where Ratis puts it. */
    private static Path emptyTheVote(Path dir) throws IOException {
        try (Stream<Path> files = Files.find(dir, 5, (path, any) -> path.endsWith(KeptVote.THEIRS))) {
            Path meta = files.findFirst().orElseThrow();
            Files.delete(meta);
            return Files.createFile(meta);
        }
    }

    @Test
    void aNodeThatHasLostItsVoteAndItsCopyIsAMemberAgain() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startVoters(3);
            quorum.append("before");
            quorum.awaitTexts(1, "before");
            quorum.end(1);
            Files.delete(emptyTheVote(dir.resolve("n1")).resolveSibling(KeptVote.OURS));

            quorum.startAgain(1);
            quorum.awaitTexts(1, "before");
            Eventually.await().atMost(Duration.ofSeconds(30)).until(() -> isLedAfterTheSkippedTerms(quorum));
            quorum.append("after");
            for (int node = 1; node <= 3; node++) {
                quorum.awaitTexts(node, "before", "after");
            }
            assertThat(quorum.view().term()).isGreaterThan(LostVote.TERMS_SKIPPED);
        }
    }

    /** Until then the leader of before is still to step down. */
    private static boolean isLedAfterTheSkippedTerms(TestQuorum quorum) {
        return IntStream.rangeClosed(1, 3).anyMatch(node -> {
            QuorumView seen = quorum.log(node).describe();
            return quorum.listener(node).leader() == node
                    && seen.leaderId() == node
                    && seen.term() > LostVote.TERMS_SKIPPED;
        });
    }

    @Test
    void keepsEverythingThroughARestart() throws Exception {
        RecordingListener first = new RecordingListener();
        try (RatisMetadataLog log = alone(NEVER)) {
            log.start(first);
            first.await(() -> first.leader() == 1);
            append(log, "a");
            append(log, "b");
            first.await(() -> first.texts().equals(List.of("a", "b")));
        }
        RecordingListener second = new RecordingListener();
        try (RatisMetadataLog log = alone(NEVER)) {
            log.start(second);
            second.await(() -> second.leader() == 1);
            assertThat(second.texts()).containsExactly("a", "b");
            append(log, "c");
            second.await(() -> second.texts().equals(List.of("a", "b", "c")));
        }
    }

    /** A voter answers pings at once. In an earlier term, it would renew the lease of a replaced controller. */
    @Test
    void aRestartedVoterKnowsItsTermWithoutALeader() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startVoters(3);
            long term = quorum.view().term();
            quorum.append("a");
            for (int node = 1; node <= 3; node++) {
                quorum.awaitTexts(node, "a");
            }
            IntStream.rangeClosed(1, 3).forEach(quorum::stop);

            for (int node = 1; node <= 3; node++) {
                quorum.startAgain(node);
                assertThat(quorum.log(node).term()).isPositive().isGreaterThanOrEqualTo(term);
                quorum.stop(node);
            }
        }
    }

    @Test
    void startsFromASnapshotAndKeepsTwo() throws Exception {
        String big = "x".repeat(20_000);
        List<String> expected = new ArrayList<>();
        RecordingListener first = new RecordingListener();
        try (RatisMetadataLog log = alone(50_000)) {
            log.start(first);
            first.await(() -> first.leader() == 1);
            for (int i = 0; i < 40; i++) {
                append(log, big + i);
                expected.add(big + i);
            }
        }
        RecordingListener second = new RecordingListener();
        try (RatisMetadataLog log = alone(50_000)) {
            log.start(second);
            second.await(() -> second.leader() == 1);
            assertThat(second.wasRestored()).isTrue();
            assertThat(second.texts()).isEqualTo(expected);
        }
        try (Stream<Path> files = Files.walk(dir)) {
            assertThat(files.map(it -> it.getFileName().toString())
                            .filter(it -> it.startsWith("snapshot.") && !it.endsWith(".md5")))
                    .hasSizeBetween(1, 2);
        }
    }

    @Test
    void takesTheLongestEntryOfTheController() throws Exception {
        String longest = "y".repeat((256 << 10) + (1 << 20));
        RecordingListener listener = new RecordingListener();
        try (RatisMetadataLog log = alone(NEVER)) {
            log.start(listener);
            listener.await(() -> listener.leader() == 1);
            append(log, longest);
            listener.await(() -> listener.texts().equals(List.of(longest)));
        }
    }

    @Test
    void refusesTheFolderOfAnotherCluster() throws Exception {
        RecordingListener listener = new RecordingListener();
        try (RatisMetadataLog log = alone(NEVER)) {
            log.start(listener);
            listener.await(() -> listener.leader() == 1);
        }
        try (RatisMetadataLog other =
                new RatisMetadataLog(QuorumConfig.single(dir, "other", voter(1), NEVER), PeerTransport.none())) {
            assertThatThrownBy(() -> other.start(new RecordingListener()))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("is not of cluster other");
        }
    }

    /** The seam for the network: three voters over calls within the process. */
    @Test
    void threeVotersAgreeOverATransport() throws Exception {
        try (TestQuorum quorum = new TestQuorum(dir)) {
            quorum.startVoters(3);
            int leader = quorum.leaderId();
            quorum.append("agreed");
            for (int node = 1; node <= 3; node++) {
                quorum.awaitTexts(node, "agreed");
                assertThat(quorum.listener(node).leader()).isEqualTo(leader);
            }
            RatisMetadataLog follower = quorum.log(leader % 3 + 1);
            assertThatThrownBy(() -> append(follower, "not here")).hasRootCauseInstanceOf(NotLeaderException.class);
        }
    }

    @Test
    void aVoterThatIsAwayDoesNotKeepTheLogOnTheDisksOfOthersAndCatchesUpBySnapshot() throws Exception {
        byte[] entry = "z".repeat(20_000).getBytes(StandardCharsets.UTF_8);
        try (TestQuorum quorum = new TestQuorum(dir, QuorumConfig.SILENCE_MS, 2_000_000)) {
            quorum.startVoters(3);
            quorum.append("first");
            int away = quorum.leaderId() % 3 + 1;
            quorum.awaitTexts(away, "first");
            quorum.end(away);
            int count = 1;
            while (segmentsFromTheStart() > 1) {
                assertThat(count).as("entries, and others still have the first").isLessThan(2_000);
                RatisMetadataLog leader = quorum.log(quorum.leaderId());
                CompletableFuture.allOf(Stream.generate(
                                        () -> leader.append(leader.describe().term(), entry)
                                                .toCompletableFuture())
                                .limit(50)
                                .toArray(CompletableFuture[]::new))
                        .get(60, TimeUnit.SECONDS);
                count += 50;
            }
            quorum.startAgain(away);
            long deadline = System.nanoTime() + Eventually.TIMEOUT.toNanos();
            while (quorum.listener(away).texts().size() < count && System.nanoTime() < deadline) {
                assertThat(quorum.log(away).voterIds())
                        .as("an election can begin at any time")
                        .hasSize(3);
                TimeUnit.MILLISECONDS.sleep(1);
            }
            int all = count;
            quorum.listener(away).await(() -> quorum.listener(away).texts().size() == all);
            assertThat(quorum.listener(away).wasRestored()).isTrue();
        }
    }

    /** How many nodes have the segment of the log that begins with its first entry. */
    private long segmentsFromTheStart() throws IOException {
        while (true) {
            try (Stream<Path> files = Files.walk(dir)) {
                return files.map(it -> it.getFileName().toString())
                        .filter(it -> it.startsWith("log_0-") || it.equals("log_inprogress_0"))
                        .count();
            } catch (UncheckedIOException wentMeanwhile) {
                Thread.onSpinWait();
            }
        }
    }
}
