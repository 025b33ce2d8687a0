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
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Runs one fetch on several shards. Each gets its partitions, and all share one threshold for {@code min.bytes} and one budget
 * for {@code max.bytes}. When one shard replies, the others stop waiting.
 *
 * <p>Belongs to the event loop of the request, on which all answers arrive.
 */
public final class FetchExchange {

    private final Bus bus;
    private final Isolation isolation;
    private final long deadlineMs;
    private final ByteBudget budget;
    private final Read.Result[] results;
    private final ShardSplit<Read.Part, Integer> split;

    /** By shard: whether its read needs no release, since it was answered or released. */
    private final boolean[] released;

    private final Read.@Nullable Follower follower;
    private final Promise<Read.Result[]> done = Promise.promise();
    private final Promise<Void> settled = Promise.promise();
    private ReadGate gate = new ReadGate(0);
    private final List<Read.Part> told = new ArrayList<>();
    private final List<Read.Result> news = new ArrayList<>();
    private boolean isSessionKnown = true;
    private boolean refusedAny;
    private boolean anyReplica;
    private int waiting;

    /** Reads and releases without an answer so far. */
    private int unanswered;

    public FetchExchange(Bus bus, Isolation isolation, long deadlineMs, int maxBytes, int partitionCount) {
        this(bus, isolation, deadlineMs, maxBytes, partitionCount, null);
    }

    /** @param follower the replica that fetches; null for a consumer */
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

    /** A partition that is not asked for; its reader shall hear so at once. */
    public void refuse(int index, Errors error) {
        results[index] = Read.Result.refused(error);
        refusedAny = true;
    }

    public void ask(int index, Read.Part part) {
        split.add(part.partition(), part, index);
    }

    /** The results, in the order of the partitions. Never fails. */
    public Future<Read.Result[]> run(int minBytes) {
        gate = new ReadGate(refusedAny ? 0 : minBytes);
        if (isInSession()) {
            split.addAllShards();
        }
        waiting = split.shards().size();
        if (waiting == 0) {
            settled.complete();
            return Future.succeededFuture(results);
        }
        for (Shard<Read.Part, Integer> shard : split.shards()) {
            Read read = new Read(isolation, deadlineMs, gate, budget, shard.parts(), follower, anyReplica);
            ask(shard.number(), read, answer -> {
                released[shard.number()] = true;
                if (isInSession()) {
                    take(answer.succeeded() ? answer.result() : Read.Reply.unknownSession());
                } else {
                    shard.fill(
                            answer.succeeded() ? answer.result().results() : lost(shard, answer.cause()),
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

    private void take(Read.Reply reply) {
        if (reply.told() == null) {
            isSessionKnown = false;
            gate.open();
        } else {
            told.addAll(reply.told());
            news.addAll(reply.results());
        }
    }

    /** In a session, once there are results: whether every shard knows it. */
    public boolean isSessionKnown() {
        return isSessionKnown;
    }

    /** In a session, once there are results: the partitions of which the shards have something new. The results themselves are of those {@link #refuse refused}. */
    public List<Read.Part> told() {
        return told;
    }

    /** What is new, for each part in {@link #told}. */
    public List<Read.Result> news() {
        return news;
    }

    /** A shard that cannot be reached may fail before the others are asked: these are not to wait then. */
    private List<Read.Result> lost(Shard<Read.Part, Integer> shard, Throwable cause) {
        gate.open();
        return Collections.nCopies(shard.parts().size(), Read.Result.refused(BusException.errorOf(cause)));
    }

    /** Done when nothing is to come from any shard any more, which may be a little after the results: a context that ends has to wait for it. */
    public Future<Void> settled() {
        return settled.future();
    }

    /** After {@link #run}: ends the long poll, so the fetch returns the available records. */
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
                // A shard that cannot be reached answers its read with that failure.
                ask(shard.number(), new ReleaseRead(gate), answer -> {});
            }
        }
    }

    private <R> void ask(int shard, LogRequest<R> request, Consumer<AsyncResult<R>> taker) {
        unanswered++;
        bus.ask(shard, request).onComplete(answer -> {
            taker.accept(answer);
            unanswered--;
            if (waiting == 0 && unanswered == 0) {
                settled.complete();
            }
        });
    }
}
