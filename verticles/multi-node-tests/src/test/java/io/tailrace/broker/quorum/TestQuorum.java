// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.quorum;

import static io.tailrace.support.Eventually.TIMEOUT;

import io.tailrace.broker.quorum.QuorumConfig.Voter;
import io.tailrace.cluster.metadata.QuorumView;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.ratis.protocol.exceptions.NotLeaderException;

/** The metadata logs of several nodes in one process, which reach one another by calls. Node ids are from 1. */
final class TestQuorum implements AutoCloseable {

    private static final long NEVER = Long.MAX_VALUE;

    private final Path dir;
    private final int silenceMs;
    private final long snapshotBytes;
    private final Map<String, PeerTransport.Receiver> receivers = new ConcurrentHashMap<>();
    private final Map<String, BooleanSupplier> cut = new ConcurrentHashMap<>();
    private final Map<String, Semaphore> voteReplies = new ConcurrentHashMap<>();
    private final Map<String, Runnable> beforeVoteRequest = new ConcurrentHashMap<>();
    private final Map<Integer, RatisMetadataLog> logs = new TreeMap<>();
    private final Map<Integer, RecordingListener> listeners = new TreeMap<>();

    TestQuorum(Path dir) {
        this(dir, QuorumConfig.SILENCE_MS, NEVER);
    }

    TestQuorum(Path dir, int silenceMs) {
        this(dir, silenceMs, NEVER);
    }

    /** All as in {@link QuorumConfig}. */
    TestQuorum(Path dir, int silenceMs, long snapshotBytes) {
        this.dir = dir;
        this.silenceMs = silenceMs;
        this.snapshotBytes = snapshotBytes;
    }

    static Voter voter(int node) {
        return new Voter(node, "dir" + node, "127.0.0.1:" + (19000 + node));
    }

    /** All vote from the start. */
    void startVoters(int nodes) throws IOException {
        List<Voter> voters =
                IntStream.rangeClosed(1, nodes).mapToObj(TestQuorum::voter).toList();
        for (Voter voter : voters) {
            start(new QuorumConfig(
                    dir.resolve("n" + voter.nodeId()), "cluster", voter, voters, snapshotBytes, silenceMs));
        }
    }

    /** The first node, alone and leading, and further ones that wait to be let in. */
    void startOneAndThoseThatMayJoin(int nodes) throws Exception {
        start(new QuorumConfig(dir.resolve("n1"), "cluster", voter(1), List.of(voter(1)), snapshotBytes, silenceMs));
        for (int node = 2; node <= nodes; node++) {
            startAgain(node);
        }
        listener(1).await(() -> listener(1).leader() == 1);
    }

    /** Starts a node on its existing data, or as one that waits to be let in. */
    void startAgain(int node) throws IOException {
        startAgain(voter(node), "n" + node);
    }

    void startAgain(Voter voter, String folder) throws IOException {
        start(new QuorumConfig(dir.resolve(folder), "cluster", voter, List.of(), snapshotBytes, silenceMs));
    }

    private void start(QuorumConfig config) throws IOException {
        Voter self = config.self();
        RatisMetadataLog log = new RatisMetadataLog(config, new CallTransport(self.address()));
        RecordingListener listener = new RecordingListener();
        logs.put(self.nodeId(), log);
        listeners.put(self.nodeId(), listener);
        log.start(listener);
    }

    RatisMetadataLog log(int node) {
        return logs.get(node);
    }

    RecordingListener listener(int node) {
        return listeners.get(node);
    }

    /** The leader, by its own account: other nodes learn of it before it is ready. */
    int leaderId() throws InterruptedException {
        while (true) {
            for (Map.Entry<Integer, RecordingListener> node : listeners.entrySet()) {
                if (node.getValue().leader() == node.getKey()) {
                    return node.getKey();
                }
            }
            TimeUnit.MILLISECONDS.sleep(20);
        }
    }

    /** Returns the leader's view of the quorum. */
    QuorumView view() throws InterruptedException {
        return log(leaderId()).describe();
    }

    /** The node is there no more, until it is started again. */
    void stop(int node) {
        logs.remove(node).close();
        listeners.remove(node);
    }

    /** Drops all further messages from one node to the other. */
    void cut(int from, int to) {
        cutWhile(from, to, () -> true);
    }

    /** Drops the requests from one node to the other while the condition holds. */
    void cutWhile(int from, int to, BooleanSupplier condition) {
        cut.put(link(from, to), condition);
    }

    void heal() {
        cut.clear();
    }

    /** Waits until one node has asked the other for its vote three more times, and so has survived the replies. */
    void awaitCandidacy(int from, int to) throws InterruptedException, TimeoutException {
        Semaphore replies = voteReplies(link(from, to));
        replies.drainPermits();
        if (!replies.tryAcquire(3, 30, TimeUnit.SECONDS)) {
            throw new TimeoutException("node " + from + " does not ask node " + to + " for its vote");
        }
    }

    /** Holds a node's next vote request until it is released. The result completes when the request waits. */
    CompletableFuture<Void> holdNextVoteRequest(int from, CompletableFuture<Void> released) {
        CompletableFuture<Void> held = new CompletableFuture<>();
        beforeVoteRequest.put(voter(from).address(), () -> {
            held.complete(null);
            released.join();
        });
        return held;
    }

    private Semaphore voteReplies(String link) {
        return voteReplies.computeIfAbsent(link, any -> new Semaphore(0));
    }

    private static String link(int from, int to) {
        return voter(from).address() + voter(to).address();
    }

    /** As {@link #stop}, and the others notice that their connections have ended, as with real ones. */
    void end(int node) {
        stop(node);
        receivers.values().forEach(other -> Thread.ofVirtual().start(other::lostConnection));
    }

    /** The node leads no more. That it found that out on its way is no failure. */
    void resign(int node) throws Exception {
        try {
            log(node).resign().toCompletableFuture().get(30, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof NotLeaderException)) {
                throw e;
            }
        }
    }

    /** At the node that leads when the request arrives. */
    void append(String text) throws Exception {
        append(log(leaderId()), text);
    }

    static void append(RatisMetadataLog log, String text) throws Exception {
        long index = log.append(log.describe().term(), text.getBytes(StandardCharsets.UTF_8))
                .toCompletableFuture()
                .get(30, TimeUnit.SECONDS);
        if (index <= 0) {
            throw new AssertionError("appended at " + index);
        }
    }

    void awaitTexts(int node, String... texts) throws InterruptedException, TimeoutException {
        listener(node).await(() -> listener(node).texts().equals(List.of(texts)));
    }

    void admit(int node, int votersMost) throws Exception {
        admit(voter(node), votersMost);
    }

    void admit(Voter voter, int votersMost) throws Exception {
        untilDone(leader -> leader.admit(voter.nodeId(), voter.directoryId(), voter.address(), votersMost));
    }

    void setVote(int node, boolean votes) throws Exception {
        untilDone(leader -> leader.setVote(node, votes));
    }

    /** Only a node that has responded recently gets the vote. */
    void expel(int node, int votersMost) throws Exception {
        untilDone(leader -> leader.expel(node, votersMost));
    }

    /** Another change may still be under way, or another node about to lead: asked again until it is done. */
    private void untilDone(Function<RatisMetadataLog, CompletionStage<Void>> change) throws Exception {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try {
                change.apply(log(leaderId())).toCompletableFuture().get(30, TimeUnit.SECONDS);
                return;
            } catch (ExecutionException busy) {
                if (System.nanoTime() > deadline) {
                    throw busy;
                }
                TimeUnit.MILLISECONDS.sleep(50);
            }
        }
    }

    @Override
    public void close() {
        logs.values().forEach(RatisMetadataLog::close);
    }

    private final class CallTransport implements PeerTransport {

        private final String self;

        CallTransport(String self) {
            this.self = self;
        }

        @Override
        public void start(Receiver receiver) {
            receivers.put(self, receiver);
        }

        @Override
        public byte[] call(int nodeId, String address, Kind kind, byte[] request) throws IOException {
            if (kind == Kind.REQUEST_VOTE) {
                Optional.ofNullable(beforeVoteRequest.remove(self)).ifPresent(Runnable::run);
            }
            Receiver receiver = receivers.get(address);
            if (receiver == null
                    || cut.getOrDefault(self + address, () -> false).getAsBoolean()) {
                throw new IOException(address + " is not there");
            }
            byte[] reply = inTime(() -> receiver.receive(kind, request));
            if (kind == Kind.REQUEST_VOTE) {
                voteReplies(self + address).release();
            }
            return reply;
        }

        /** As over a network, the wait has a limit: a closing node may not respond. */
        private static byte[] inTime(Callable<byte[]> call) throws IOException {
            FutureTask<byte[]> answer = new FutureTask<>(call);
            Thread.ofPlatform().daemon().start(answer);
            try {
                return answer.get(3, TimeUnit.SECONDS);
            } catch (ExecutionException | TimeoutException e) {
                throw new IOException(e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException(e);
            }
        }

        @Override
        public boolean isGone(int nodeId, String address) {
            return !receivers.containsKey(address);
        }

        @Override
        public void close() {
            receivers.remove(self);
        }
    }
}
