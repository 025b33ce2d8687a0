// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.broker.time.Metronome;
import io.tailrace.cluster.bus.FollowerTurn;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.ReplicaMessage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.replication.CopySession;
import io.tailrace.cluster.replication.FollowerWindow;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies all partitions that this node follows at one leader, in rounds. One fetch carries the shards' positions, and the
 * response goes back to the shards. A position is not repeated until it has a response ({@link CopySession}), so an idle
 * pair of nodes exchanges empty messages.
 *
 * <p>After a small response, the shards return their positions when its records are synced. After a large one they do so
 * when the records are written, as long as their {@link FollowerWindow} has room. At most one fetch is in flight, and at
 * most one response is in memory.
 *
 * <p>Without positions the fetcher sleeps, until a partition's backoff ends or {@link #nudge} is called.
 */
final class LeaderFetcher {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderFetcher.class);

    /**
     * Kafka's {@code replica.fetch.wait.max.ms}. After the last record, a follower may wait this long to learn the
     * final high watermark.
     */
    private static final int MAX_WAIT_MS = 500;

    /** The leader's maximum wait after an empty response. */
    private static final int IDLE_WAIT_MS = 2_000;

    /**
     * The leader's maximum wait if it knows all positions and responds to each change at once. An idle pair of nodes
     * exchanges two messages in this time. All these waits end at the same moments ({@link Metronome}).
     */
    private static final int QUIET_WAIT_MS = 10_000;

    /**
     * Scales the wait of an idle fetch: at least 1 ms for every this many partitions. Without a session each message
     * lists all partitions, so large ones must be rare.
     */
    private static final int PARTITIONS_PER_MS = 4;

    /** A fetch fails if the leader sends nothing for this long after its wait. */
    private static final long SILENCE_TIMEOUT_MS = 2_000;

    private static final ByteBuffer NO_RECORDS = ByteBuffer.allocate(0);
    private static final Runnable NO_RESPONSE = () -> {};

    private enum State {
        ASLEEP,
        WITH_SHARDS,
        WITH_LEADER,
        STOPPED
    }

    private final Vertx vertx;
    private final ReplicaPorts ports;
    private final int leaderId;
    private final CopyPace pace;
    private final MovePieces pieces;
    private final FetchOrder order = new FetchOrder();
    private final CopySession session = new CopySession();
    private State state = State.ASLEEP;
    private boolean nudged;
    private boolean idle;
    private long timerId = -1;

    /** Releases the buffer of the response that the shards are processing. */
    private Runnable held = NO_RESPONSE;

    /** @param pace shared by the fetchers of this node, all on one context */
    LeaderFetcher(Vertx vertx, ReplicaPorts ports, int leaderId, CopyPace pace) {
        this.pace = pace;
        this.pieces = new MovePieces(pace);
        this.vertx = vertx;
        this.ports = ports;
        this.leaderId = leaderId;
    }

    /** Wakes the fetcher, because the shards may have new positions. */
    void nudge() {
        switch (state) {
            case ASLEEP -> round(List.of(), CopySession.Unanswered.PARKED);
            case WITH_SHARDS -> nudged = true;
            case WITH_LEADER -> {
                if (!nudged) {
                    nudged = true;
                    ports.transport().release(leaderId, new ReplicaMessage.Release(ports.nodeId()));
                }
            }
            case STOPPED -> {}
        }
    }

    void stop() {
        state = State.STOPPED;
        cancelTimer();
    }

    private void round(List<FollowerTurn.Answer> answers, CopySession.Unanswered unanswered) {
        if (state == State.STOPPED) {
            releaseResponse();
            return;
        }
        state = State.WITH_SHARDS;
        nudged = false;
        cancelTimer();
        if (unanswered != CopySession.Unanswered.PARKED) {
            pieces.forget();
        }
        int shardCount = ports.bus().shardCount();
        List<List<FollowerTurn.Answer>> byShard = new ArrayList<>();
        for (int shard = 0; shard < shardCount; shard++) {
            byShard.add(new ArrayList<>());
        }
        long bytes = 0;
        for (FollowerTurn.Answer answer : answers) {
            byShard.get(ports.bus().shardOf(answer.partition())).add(answer);
            bytes += answer.records().remaining();
        }
        boolean pipelined = bytes >= FollowerWindow.MIN_PIPELINED_BYTES;
        List<Future<FollowerTurn.Reply>> turns = new ArrayList<>();
        for (int shard = 0; shard < shardCount; shard++) {
            turns.add(ports.bus()
                    .ask(shard, new FollowerTurn(leaderId, byShard.get(shard), unanswered, pipelined))
                    .otherwise(lost -> new FollowerTurn.Reply(List.of(), System.currentTimeMillis() + MAX_WAIT_MS, 0)));
        }
        // A shard replies when it has written its records, or has rejected them.
        Future.all(turns)
                .onComplete(done -> releaseResponse())
                .onSuccess(done -> onPositions(done.list()))
                .onFailure(bug -> LOG.error("leader={}: the fetcher has failed", leaderId, bug));
    }

    private void releaseResponse() {
        Runnable before = held;
        held = NO_RESPONSE;
        before.run();
    }

    private void onPositions(List<FollowerTurn.Reply> replies) {
        if (state == State.STOPPED) {
            return;
        }
        List<FollowerTurn.Position> positions = new ArrayList<>();
        long retryAtMs = Long.MAX_VALUE;
        boolean keepsAny = false;
        for (FollowerTurn.Reply reply : replies) {
            positions.addAll(reply.positions());
            retryAtMs = Math.min(retryAtMs, reply.retryAtMs());
            keepsAny |= reply.parked() > 0;
        }
        long nowMs = System.currentTimeMillis();
        pace.follow(ports.metadata().image(), nowMs);
        List<FollowerTurn.Position> selected = pieces.select(positions, nowMs);
        retryAtMs = Math.min(retryAtMs, pieces.dueAtMs(nowMs));
        if (!selected.isEmpty() || keepsAny) {
            fetchUnthrottled(selected, keepsAny, retryAtMs, nowMs);
        } else if (nudged) {
            round(List.of(), CopySession.Unanswered.PARKED);
        } else {
            sleep(retryAtMs);
        }
    }

    /** Fetches the partitions that are not throttled. The others are fetched after their pause. */
    private void fetchUnthrottled(List<FollowerTurn.Position> positions, boolean keepsAny, long retryAtMs, long nowMs) {
        long openAtMs = pace.openAtMs(nowMs);
        if (openAtMs == nowMs) {
            fetch(positions, List.of(), retryAtMs);
            return;
        }
        List<FollowerTurn.Position> throttled = new ArrayList<>();
        List<FollowerTurn.Position> free = new ArrayList<>();
        positions.forEach(it -> (pace.holdsBack(it, nowMs) ? throttled : free).add(it));
        List<FollowerTurn.Answer> heldBack =
                throttled.stream().map(it -> answer(it, null)).toList();
        if (free.isEmpty() && !keepsAny) {
            round(heldBack, CopySession.Unanswered.PARKED);
        } else {
            fetch(free, heldBack, throttled.isEmpty() ? retryAtMs : Math.min(retryAtMs, openAtMs));
        }
    }

    private void sleep(long untilMs) {
        state = State.ASLEEP;
        if (untilMs != Long.MAX_VALUE) {
            timerId = vertx.setTimer(Math.max(1, untilMs - System.currentTimeMillis()), timer -> {
                timerId = -1;
                nudge();
            });
        }
    }

    /**
     * @param toAsk the positions to send
     * @param heldBack empty responses for the throttled positions
     * @param retryAtMs the time at which another partition becomes ready; the leader's wait must end by then
     */
    private void fetch(List<FollowerTurn.Position> toAsk, List<FollowerTurn.Answer> heldBack, long retryAtMs) {
        state = State.WITH_LEADER;
        List<FollowerTurn.Position> positions = pieces.isUnderWay() ? toAsk : order.of(toAsk);
        // If the fetcher was woken during this round, a shard may have positions that this fetch lacks.
        long untilRetryMs = nudged ? 1 : Math.max(1, retryAtMs - System.currentTimeMillis());
        nudged = false;
        int waitMs = (int) Math.min(waitMs(positions), untilRetryMs);
        ReplicaMessage.Fetch request = new ReplicaMessage.Fetch(
                ports.nodeId(),
                ports.brokerEpoch(),
                waitMs,
                pieces.isUnderWay() ? pieces.maxBytes() : pace.maxResponseBytes(positions),
                session.next(System.currentTimeMillis()),
                positions.stream()
                        .map(it -> new ReplicaMessage.Part(
                                it.partition().topicId(),
                                it.partition().partition(),
                                it.position(),
                                it.highWatermark()))
                        .toList());
        ports.transport().fetch(leaderId, request, waitMs + SILENCE_TIMEOUT_MS).onComplete(done -> {
            CopySession.Outcome outcome = CopySession.Outcome.NONE;
            List<FollowerTurn.Answer> answers = new ArrayList<>();
            idle = false;
            if (done.succeeded()) {
                ReplicaMessage.Fetched fetched = done.result().fetched();
                held = done.result().release();
                outcome = answers(request, positions, fetched, answers);
                idle = outcome != CopySession.Outcome.UNKNOWN && isEmptyResponse(fetched);
            } else {
                LOG.debug("leader={}: no answer: {}", leaderId, done.cause().toString());
            }
            long nowMs = System.currentTimeMillis();
            pace.passed(positions, answers, nowMs);
            order.answered(answers);
            pieces.answered(answers);
            answers.addAll(heldBack);
            round(answers, session.ended(outcome, nowMs));
        });
    }

    private long waitMs(List<FollowerTurn.Position> positions) {
        if (positions.isEmpty()) {
            return quietWaitMs();
        }
        if (positions.stream()
                .anyMatch(it -> it.position().syncedOffset() < it.position().fetchOffset())) {
            return 0; // only the next fetch can report the sync, and producers wait for that
        }
        long maxWaitMs = idle ? Math.max(IDLE_WAIT_MS, positions.size() / PARTITIONS_PER_MS) : MAX_WAIT_MS;
        return Math.max(1, Math.min(maxWaitMs, ports.replicaLagMaxMs() / 4));
    }

    /**
     * Returns the leader's maximum wait for a fetch without positions. It stays below the lag limit, so that this node
     * notices a lost response while it is still in sync.
     */
    private long quietWaitMs() {
        return Metronome.untilNextMs(Math.max(1, Math.min(QUIET_WAIT_MS, ports.replicaLagMaxMs() / 2)));
    }

    private static boolean isEmptyResponse(ReplicaMessage.Fetched fetched) {
        return fetched.results().stream()
                .allMatch(it -> it.answer().error() == Errors.NONE
                        && it.answer().diverging() == null
                        && !it.records().hasRemaining());
    }

    /** Adds the response's results to {@code answers}, and returns its outcome for the session. */
    private CopySession.Outcome answers(
            ReplicaMessage.Fetch request,
            List<FollowerTurn.Position> positions,
            ReplicaMessage.Fetched fetched,
            List<FollowerTurn.Answer> answers) {
        List<ReplicaMessage.Result> results = fetched.results();
        if (fetched.outcome() == CopySession.Outcome.WITHOUT_SESSION) {
            if (results.size() != request.parts().size()) {
                return CopySession.Outcome.NONE;
            }
            for (int i = 0; i < results.size(); i++) {
                answers.add(answer(positions.get(i), results.get(i)));
            }
            return fetched.outcome();
        }
        ClusterImage image = ports.metadata().image();
        for (int i = 0; i < results.size(); i++) {
            ReplicaMessage.Part part = fetched.parts().get(i);
            ReplicaMessage.Result result = results.get(i);
            image.topic(part.topicId())
                    .ifPresent(topic -> answers.add(new FollowerTurn.Answer(
                            PartitionKey.of(topic, part.partition()),
                            part.position(),
                            result.answer(),
                            result.records())));
        }
        return fetched.outcome();
    }

    /** @param result null for a throttled position */
    private static FollowerTurn.Answer answer(FollowerTurn.Position asked, ReplicaMessage.@Nullable Result result) {
        return new FollowerTurn.Answer(
                asked.partition(),
                asked.position(),
                result == null ? null : result.answer(),
                result == null ? NO_RECORDS : result.records());
    }

    private void cancelTimer() {
        if (timerId >= 0) {
            vertx.cancelTimer(timerId);
            timerId = -1;
        }
    }
}
