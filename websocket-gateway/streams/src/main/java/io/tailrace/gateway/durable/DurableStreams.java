// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ImportState;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.log.KeyIndexes;
import io.tailrace.gateway.log.LogShards;
import io.tailrace.gateway.wire.BadFrameException;
import io.tailrace.log.keys.KeyQuery;
import io.tailrace.protocol.streams.StreamReply;
import io.tailrace.protocol.streams.StreamReply.Status;
import io.tailrace.protocol.streams.StreamRequest;
import io.tailrace.protocol.streams.StreamRequest.Operation;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Serves requests for the streams of the whole cluster, by passing each to the leader of its key's partition. The caller
 * has authorized them. Thread-safe; futures complete on the caller's context, and never fail.
 */
public final class DurableStreams {

    /** How long a request is tried again, which covers the election of a leader. */
    private static final long RETRY_MS = 10_000;

    private static final long MIN_BACKOFF_MS = 10;
    private static final long MAX_BACKOFF_MS = 250;
    private static final long KEEP_INDEXES_MS = 60_000;

    /** A node that has restarted soon gets its leaderships back. */
    private static final long FIRST_INDEXES_MS = 1_000;

    /** The longest time that a leader needs for a request, in addition to the wait of a read. */
    private static final long LEADER_MS = StreamMachine.QUEUE_MS + StreamHost.WRITE_TIMEOUT_MS + 2_000;

    /** The longest time that {@link #ask} takes. */
    public static final long MAX_MS = RETRY_MS + 2 * (LEADER_MS + RequestChecks.MAX_WAIT_MS);

    /** Reaches the {@link #serve} of other nodes. */
    public interface Leaders {

        /** Never fails. Returns {@link Status#UNKNOWN} if the request may have arrived, but has no reply. */
        Future<StreamReply> ask(
                int node, PartitionKey partition, int leaderEpoch, StreamRequest request, long timeoutMs);
    }

    /**
     * The services of the node.
     *
     * @param createsTopics whether the first stream of a topic may create it
     * @param isCompacted tests the effective cleanup policy, which may be a default of the node
     * @param replies is told each reply of {@link #ask}
     */
    public record Dependencies(
            int nodeId,
            MetadataView metadata,
            LogShards logs,
            KeyIndexes indexes,
            Leaders leaders,
            boolean createsTopics,
            Predicate<TopicImage> isCompacted,
            BiConsumer<Operation, Status> replies) {}

    private final VertxInternal vertx;
    private final ContextInternal context;
    private final Dependencies deps;
    private final StreamHost host;
    private final long indexTimer;
    private volatile boolean isClosed;

    public DurableStreams(Vertx vertx, Dependencies deps) {
        this.vertx = (VertxInternal) vertx;
        this.context = this.vertx.createEventLoopContext();
        this.deps = deps;
        this.host = new StreamHost(context, deps.nodeId, deps.metadata, deps.logs, deps.indexes, deps.isCompacted);
        this.indexTimer = context.setPeriodic(KEEP_INDEXES_MS, due -> keepIndexes());
        context.setTimer(FIRST_INDEXES_MS, due -> keepIndexes());
        deps.metadata.onChange(image -> {
            if (!isClosed) {
                context.runOnContext(here -> host.onImage(image));
            }
        });
    }

    /** Has the key index follow each partition of streams that this node may come to lead, because a leader cannot serve without it. */
    private void keepIndexes() {
        KeyQuery toTheEnd = new KeyQuery(Set.of(), Set.of(), 0, Long.MAX_VALUE, true, 1);
        Map<PartitionKey, KeyQuery> queries = new HashMap<>();
        for (TopicImage topic : deps.metadata.image().topics().values()) {
            for (int i = 0;
                    StreamTopics.isEnabled(topic.configs())
                            && i < topic.partitions().size();
                    i++) {
                if (topic.partitions().get(i).replicas().contains(deps.nodeId)) {
                    queries.put(PartitionKey.of(topic, i), toTheEnd);
                }
            }
        }
        deps.indexes.find(queries, 0).onSuccess(unused -> {});
    }

    Dependencies dependencies() {
        return deps;
    }

    /** Serves a request whose JSON messages have not been checked. */
    public Future<StreamReply> checkAndAsk(StreamRequest request) {
        try {
            if (request.settings().isJson() && request.bytes() <= RequestChecks.MAX_APPEND_BYTES) {
                request.messages().forEach(JsonMessages::check);
            }
        } catch (BadFrameException malformed) {
            return Future.succeededFuture(StreamReply.error(Status.INVALID, malformed.text()));
        }
        return ask(request);
    }

    Future<StreamReply> ask(StreamRequest request) {
        StreamReply rejection = RequestChecks.check(request);
        Future<StreamReply> reply = rejection != null
                ? Future.succeededFuture(rejection)
                : attempt(request, SteadyClock.nowMs() + RETRY_MS + request.waitMs(), MIN_BACKOFF_MS, false);
        return reply.andThen(
                done -> deps.replies.accept(request.operation(), done.result().status()));
    }

    /** @param isInDoubt whether an earlier attempt may have been written */
    private Future<StreamReply> attempt(StreamRequest request, long deadlineMs, long backoffMs, boolean isInDoubt) {
        TopicImage topic = deps.metadata.image().topics().get(request.topic());
        StreamReply rejection = rejection(request.topic(), topic);
        if (rejection != null) {
            return Future.succeededFuture(isInDoubt && request.operation().isWrite() ? inDoubt(rejection) : rejection);
        }
        return askLeader(Objects.requireNonNull(topic), request).compose(reply -> {
            boolean isUnknown = reply.status() == Status.UNKNOWN;
            boolean mayRetry = reply.status() == Status.UNAVAILABLE || isUnknown && request.isIdempotent();
            // The retries of a read begin when it fails, which may be late in its wait.
            long limitMs =
                    backoffMs == MIN_BACKOFF_MS ? Math.min(deadlineMs, SteadyClock.nowMs() + RETRY_MS) : deadlineMs;
            if (mayRetry && !isClosed && SteadyClock.nowMs() < limitMs) {
                return vertx.timer(backoffMs)
                        .transform(due -> attempt(
                                request, limitMs, Math.min(MAX_BACKOFF_MS, 2 * backoffMs), isInDoubt || isUnknown));
            }
            if (!request.operation().isWrite()) {
                return Future.succeededFuture(isUnknown ? StreamReply.error(Status.UNAVAILABLE, reply.text()) : reply);
            }
            // These replies show whether the leader has the write.
            boolean isCertain = reply.status().isSuccess()
                    || reply.status() == Status.SEQUENCE_GAP
                    || reply.status() == Status.CONDITION_FAILED;
            return Future.succeededFuture(isUnknown || isInDoubt && !isCertain ? inDoubt(reply) : reply);
        });
    }

    private static StreamReply inDoubt(StreamReply last) {
        return StreamReply.error(Status.UNKNOWN, "the write may or may not have happened: " + last.text());
    }

    /** Returns why a topic serves no streams, or null. */
    static @Nullable StreamReply rejection(String name, @Nullable TopicImage topic) {
        if (topic == null) {
            return StreamReply.error(
                    Status.NOT_FOUND,
                    "there is no topic " + name + "; create it by: tailrace topics create " + name + " --config "
                            + StreamTopics.KEY + "=true");
        }
        if (!StreamTopics.isEnabled(topic.configs())) {
            return StreamReply.error(
                    Status.CONFLICT,
                    "the topic " + name + " has no streams; use a topic with the config " + StreamTopics.KEY + "=true");
        }
        return ImportState.follows(topic)
                ? StreamReply.error(
                        Status.UNAVAILABLE,
                        "the topic " + name
                                + " serves its streams when its mirror is switched, or its restore is complete")
                : null;
    }

    private Future<StreamReply> askLeader(TopicImage topic, StreamRequest request) {
        int index = Utils.toPositive(Utils.murmur2(request.name().getBytes(UTF_8)))
                % topic.partitions().size();
        PartitionKey partition = PartitionKey.of(topic, index);
        PartitionImage led = topic.partitions().get(index);
        if (led.leader() == PartitionImage.NO_LEADER) {
            return Future.succeededFuture(
                    StreamReply.error(Status.UNAVAILABLE, "partition " + index + " has no leader"));
        }
        return led.leader() == deps.nodeId
                ? serve(partition, led.leaderEpoch(), request)
                : deps.leaders.ask(led.leader(), partition, led.leaderEpoch(), request, LEADER_MS + request.waitMs());
    }

    /** Serves a checked request for a partition that this node leads in this epoch, according to the sender. */
    public Future<StreamReply> serve(PartitionKey partition, int leaderEpoch, StreamRequest request) {
        Promise<StreamReply> reply = vertx.getOrCreateContext().promise();
        context.runOnContext(here -> host.serve(partition, leaderEpoch, request).onComplete(reply));
        return reply.future();
    }

    /** Returns the number of reads that wait at this node as a leader. */
    public int waitingReads() {
        return host.waitingReads();
    }

    /** Returns the estimated heap of the cached streams and messages. */
    public long cacheBytes() {
        return host.cacheBytes();
    }

    /** Rejects the requests that wait here, and all later ones. */
    public Future<Void> close() {
        isClosed = true;
        vertx.cancelTimer(indexTimer);
        Promise<Void> closed = vertx.getOrCreateContext().promise();
        context.runOnContext(here -> {
            host.close();
            closed.complete();
        });
        return closed.future();
    }
}
