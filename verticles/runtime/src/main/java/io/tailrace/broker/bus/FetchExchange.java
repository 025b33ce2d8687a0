// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.tailrace.broker.bus.ShardSplit.Shard;
import io.tailrace.cluster.bus.ByteBudget;
import io.tailrace.cluster.bus.Isolation;
import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.bus.ReadGate;
import io.tailrace.cluster.bus.ReleaseRead;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Runs one fetch on several shards. Each gets its partitions, and all share one threshold for {@code min.bytes} and one
 * budget for {@code max.bytes}. When one shard replies, the others stop waiting.
 *
 * <p>Confined to the event loop of the request, on which all replies arrive.
 */
public final class FetchExchange {

    private final Bus bus;
    private final Isolation isolation;
    private final long deadlineMs;
    private final ByteBudget budget;
    private final Read.Result[] results;
    private final ShardSplit<Read.Part, Integer> split;

    /** True for each shard whose read has been answered or released. */
    private final boolean[] released;

    private final Read.@Nullable Follower follower;
    private final Promise<Read.Result[]> done = Promise.promise();
    private final Promise<Void> settled = Promise.promise();
    private ReadGate gate = new ReadGate(0);
    private final List<Read.Part> changedParts = new ArrayList<>();
    private final List<Read.Result> changedResults = new ArrayList<>();
    private boolean isSessionKnown = true;
    private boolean refusedAny;
    private boolean anyReplica;
    private IntPredicate sessionShards = shard -> true;
    private int waiting;

    /** The number of reads and releases in flight. */
    private int inFlight;

    public FetchExchange(Bus bus, Isolation isolation, long deadlineMs, int maxBytes, int partitionCount) {
        this(bus, isolation, deadlineMs, maxBytes, partitionCount, null);
    }

    /** @param follower the fetching replica; null for a consumer */
    public FetchExchange(
            Bus bus,
            Isolation isolation,
            long deadlineMs,
            int maxBytes,
            int partitionCount,
            Read.@Nullable Follower follower) {
        this.bus = bus;
        this.follower = follower;
        this.isolation = isolation;
        this.deadlineMs = deadlineMs;
        this.budget = new ByteBudget(maxBytes);
        this.results = new Read.Result[partitionCount];
        this.split = new ShardSplit<>(bus);
        this.released = new boolean[bus.shardCount()];
    }

    /** Lets followers answer too, because the consumer was redirected here. */
    public void acceptAnyReplica() {
        anyReplica = true;
    }

    /** Sends a fetch of a follower's session only to these shards, and not to all. */
    public void limitSession(IntPredicate shards) {
        sessionShards = shards;
    }

    /** Rejects a partition without reading it. The fetch then returns without waiting. */
    public void refuse(int index, Errors error) {
        results[index] = Read.Result.refused(error);
        refusedAny = true;
    }

    public void ask(int index, Read.Part part) {
        split.add(part.partition(), part, index);
    }

    /** Runs the fetch, and returns the results in partition order. Never fails. */
    public Future<Read.Result[]> run(int minBytes) {
        gate = new ReadGate(refusedAny ? 0 : minBytes);
        if (isInSession()) {
            split.addShards(sessionShards);
        }
        waiting = split.shards().size();
        if (waiting == 0) {
            settled.complete();
            return Future.succeededFuture(results);
        }
        for (Shard<Read.Part, Integer> shard : split.shards()) {
            Read read = new Read(isolation, deadlineMs, gate, budget, shard.parts(), follower, anyReplica, true);
            ask(shard.number(), read, answer -> {
                released[shard.number()] = true;
                if (isInSession()) {
                    addChanges(answer.succeeded() ? answer.result() : Read.Reply.unknownSession());
                } else {
                    shard.fill(
                            answer.succeeded() ? answer.result().results() : failAll(shard, answer.cause()),
                            (index, result) -> results[index] = result);
                }
                onAnswer();
            });
        }
        return done.future();
    }

    private boolean isInSession() {
        return follower != null && follower.fetch() != null;
    }

    private void addChanges(Read.Reply reply) {
        if (reply.answered() == null) {
            isSessionKnown = false;
            gate.open();
        } else {
            changedParts.addAll(reply.answered());
            changedResults.addAll(reply.results());
        }
    }

    /** Returns true if every shard knows the fetch session. Valid once {@link #run} has completed. */
    public boolean isSessionKnown() {
        return isSessionKnown;
    }

    /**
     * Returns the partitions of a fetch session that have changed. In a session, the result of {@link #run} holds only
     * the {@linkplain #refuse rejected} partitions.
     */
    public List<Read.Part> answered() {
        return changedParts;
    }

    /** Returns the result for each of the {@link #answered}. */
    public List<Read.Result> news() {
        return changedResults;
    }

    /** Opens the gate, because an unreachable shard may fail before the other shards have got their reads. */
    private List<Read.Result> failAll(Shard<Read.Part, Integer> shard, Throwable cause) {
        gate.open();
        return Collections.nCopies(shard.parts().size(), Read.Result.refused(BusException.errorOf(cause)));
    }

    /**
     * Completes when all shards have replied, which may be after the results. A context must wait for this before it
     * closes.
     */
    public Future<Void> settled() {
        return settled.future();
    }

    /** Ends the long poll, so the fetch returns the available records. Call this after {@link #run}. */
    public void endWaiting() {
        release();
    }

    private void onAnswer() {
        waiting--;
        if (waiting == 0) {
            done.complete(results);
        } else {
            release();
        }
    }

    private void release() {
        for (Shard<Read.Part, Integer> shard : split.shards()) {
            if (!released[shard.number()]) {
                released[shard.number()] = true;
                // If the shard is unreachable, its read fails too, so the reply can be ignored.
                ask(shard.number(), new ReleaseRead(gate), answer -> {});
            }
        }
    }

    private <R> void ask(int shard, LogRequest<R> request, Consumer<AsyncResult<R>> listener) {
        inFlight++;
        bus.ask(shard, request).onComplete(answer -> {
            listener.accept(answer);
            inFlight--;
            if (waiting == 0 && inFlight == 0) {
                settled.complete();
            }
        });
    }
}
