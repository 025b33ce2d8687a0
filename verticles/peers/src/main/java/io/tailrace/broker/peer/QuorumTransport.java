// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.peer;

import io.tailrace.broker.quorum.PeerTransport;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries Raft's messages over the cluster port. Ratis blocks while it handles a request, so requests run on a thread
 * pool.
 */
public final class QuorumTransport implements PeerTransport {

    private static final Logger LOG = LoggerFactory.getLogger(QuorumTransport.class);

    /** Far more than there are voters. Only abandoned requests behind a hanging disk can use them up. */
    static final int MAX_THREADS = 32;

    /** Idle threads end after this time, except for the last one. */
    private static final long THREAD_IDLE_S = 30;

    private static final long TIMEOUT_MS = 3_000;

    /** The timeout of a leader's regular messages. */
    private static final long APPEND_TIMEOUT_MS = 2_500;

    private static final long SNAPSHOT_TIMEOUT_MS = 15_000;

    /** A request gets extra time for its transfer at this rate. Otherwise a slow link would repeat a large entry forever. */
    private static final int MIN_BYTES_PER_MS = 50;

    /** A node is named in the log after this many consecutive failures, which take a few seconds. */
    private static final int REPORTED_FAILURES = 10;

    private final PeerVerticle peers;
    private final IntFunction<Optional<PeerAddress>> moved;
    private final IntPredicate isTooOld;
    private final ExecutorService threads;

    /** The node id behind each address that was called. */
    private final Map<PeerAddress, Integer> asked = new ConcurrentHashMap<>();

    /** The number of consecutive failed requests, by node. */
    private final Map<Integer, Integer> failures = new ConcurrentHashMap<>();

    private volatile IntConsumer ended = nobody -> {};

    /**
     * @param moved returns the address that a node has announced; without one, the address from the Raft configuration
     *     applies
     */
    public QuorumTransport(PeerVerticle peers, IntFunction<Optional<PeerAddress>> moved, IntPredicate isTooOld) {
        this.peers = peers;
        this.moved = moved;
        this.isTooOld = isTooOld;
        this.threads = threads();
    }

    /** The thread that became idle last gets the next request. So the few heartbeats of a quiet log stay on one warm thread. */
    private static ExecutorService threads() {
        return new ThreadPoolExecutor(
                1,
                MAX_THREADS,
                THREAD_IDLE_S,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                Thread.ofPlatform().name("tailrace-quorum-", 0).daemon().factory());
    }

    /** @param listener receives the id of each node that its machine reports as ended; repeatedly while that lasts, on any thread */
    public void onEnded(IntConsumer listener) {
        ended = listener;
    }

    @Override
    public void start(Receiver receiver) {
        for (Kind kind : Kind.values()) {
            peers.serve(kind.ordinal(), request -> received(receiver, kind, request));
        }
        peers.onEnds(this::left, () -> execute(receiver::lostConnection));
    }

    /**
     * Checks at once whether the node behind a closed connection has ended, without waiting for the next message to
     * fail.
     */
    private void left(PeerAddress to) {
        Integer node = asked.get(to);
        if (node != null && to.equals(addressOf(node, to.toString()))) { // it may have moved
            reportIfGone(to, node);
        }
    }

    private void reportIfGone(PeerAddress to, int nodeId) {
        peers.isGone(to).onSuccess(isGone -> {
            if (isGone) {
                ended.accept(nodeId);
            }
        });
    }

    private void execute(Runnable task) {
        try {
            threads.execute(task);
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
            LOG.debug("the search for a lost leader has stopped", noThread);
        }
    }

    private Future<Buffer> received(Receiver receiver, Kind kind, Buffer request) {
        Promise<Buffer> answer = Promise.promise();
        try {
            threads.execute(() -> {
                try {
                    answer.complete(Buffer.buffer(receiver.receive(kind, request.getBytes())));
                } catch (IOException | RuntimeException e) {
                    answer.fail(e);
                }
            });
        } catch (RejectedExecutionException e) {
            answer.fail(MAX_THREADS + " requests to the metadata log wait on this node, or it stops");
        } catch (OutOfMemoryError noThread) {
            answer.fail(noThread); // the sender retries
        }
        return answer.future();
    }

    @Override
    public byte[] call(int nodeId, String address, Kind kind, byte[] request) throws IOException {
        PeerAddress to = addressOf(nodeId, address);
        asked.put(to, nodeId);
        long timeoutMs = request.length / MIN_BYTES_PER_MS
                + switch (kind) {
                    case INSTALL_SNAPSHOT -> SNAPSHOT_TIMEOUT_MS;
                    case APPEND_ENTRIES -> APPEND_TIMEOUT_MS;
                    case REQUEST_VOTE, START_LEADER_ELECTION -> TIMEOUT_MS;
                };
        try {
            byte[] answer = peers.call(to, kind.ordinal(), Buffer.buffer(request), timeoutMs)
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(timeoutMs + 1_000, TimeUnit.MILLISECONDS)
                    .getBytes();
            answered(nodeId, to);
            return answer;
        } catch (ExecutionException e) {
            failed(nodeId, to, e);
            if (PeerVerticle.isRefusal(e)) {
                reportIfGone(to, nodeId);
            }
            throw new IOException("node " + nodeId + " does not answer", e.getCause());
        } catch (TimeoutException e) {
            throw new IOException("node " + nodeId + " does not answer in time", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while asking node " + nodeId, e);
        }
    }

    private void failed(int nodeId, PeerAddress to, ExecutionException failure) {
        if (failures.merge(nodeId, 1, Integer::sum) == REPORTED_FAILURES) {
            // No warning, because only the controller knows whether the node was stopped on purpose.
            Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
            LOG.info(
                    "node {} does not answer at {}: {}",
                    nodeId,
                    to,
                    PeerVerticle.isRefusal(failure)
                            ? "the connection is refused"
                            : Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
        }
    }

    private void answered(int nodeId, PeerAddress to) {
        Integer failed = failures.remove(nodeId);
        if (failed != null && failed >= REPORTED_FAILURES) {
            LOG.info("node {} answers again at {}", nodeId, to);
        }
    }

    @Override
    public boolean isGone(int nodeId, String address) {
        try {
            return peers.isGone(addressOf(nodeId, address))
                    .toCompletionStage()
                    .toCompletableFuture()
                    .get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return false; // a timeout does not prove that the node is gone
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public boolean isTooOld(int nodeId) {
        return isTooOld.test(nodeId);
    }

    private PeerAddress addressOf(int nodeId, String admittedWith) {
        return moved.apply(nodeId).orElseGet(() -> PeerAddress.parse(admittedWith));
    }

    @Override
    public void close() {
        threads.shutdown(); // not shutdownNow: an interrupt would close the file that is being written
    }
}
