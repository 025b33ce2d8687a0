// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Splits a request for many partitions by shard, and passes each result to its part of the response. An instance serves
 * one request, on one event loop.
 *
 * <p>Use {@link #ask} if each shard gets one request and replies once. Otherwise use {@link #askEach} or {@link
 * #shards}.
 *
 * @param <P> the request for one partition
 * @param <A> the destination of one partition's result
 */
public final class ShardSplit<P, A> {

    /**
     * The parts that go to one shard in one message.
     *
     * @param parts one for each answer, in the same order; both lists may be changed before the request is sent
     */
    public record Shard<P, A>(int number, List<P> parts, List<A> answers) {

        /** Passes each result to its answer. The results are in the order of the parts. */
        public <T> void fill(List<T> results, BiConsumer<A, T> fill) {
            for (int i = 0; i < results.size(); i++) {
                fill.accept(answers.get(i), results.get(i));
            }
        }
    }

    private final Bus bus;
    private final int maxParts;

    /** The latest message of each shard, by shard number; null for a shard without parts. */
    private final @Nullable Shard<P, A>[] byNumber;

    private final List<Shard<P, A>> shards = new ArrayList<>(1);

    public ShardSplit(Bus bus) {
        this(bus, Integer.MAX_VALUE);
    }

    /**
     * @param maxParts the maximum number of parts in one message, so that a shard can serve other requests in between
     */
    @SuppressWarnings({"unchecked", "rawtypes"}) // generic array creation
    public ShardSplit(Bus bus, int maxParts) {
        this.bus = bus;
        this.maxParts = maxParts;
        this.byNumber = new Shard[bus.shardCount()];
    }

    public void add(PartitionKey partition, P part, A answer) {
        int number = bus.shardOf(partition);
        Shard<P, A> shard = byNumber[number];
        if (shard == null || shard.parts.size() == maxParts) {
            shard = new Shard<>(number, new ArrayList<>(), new ArrayList<>());
            byNumber[number] = shard;
            shards.add(shard);
        }
        shard.parts.add(part);
        shard.answers.add(answer);
    }

    /** Makes each selected shard get a message, even if it has no partition of the request. */
    public void addShards(IntPredicate numbers) {
        for (int number = 0; number < byNumber.length; number++) {
            if (byNumber[number] == null && numbers.test(number)) {
                Shard<P, A> shard = new Shard<>(number, new ArrayList<>(), new ArrayList<>());
                byNumber[number] = shard;
                shards.add(shard);
            }
        }
    }

    /** Returns the messages. A shard occurs more than once if its parts exceed one message. */
    public List<Shard<P, A>> shards() {
        return shards;
    }

    /** Sends all messages. Completes when all have succeeded, and fails if one fails. */
    public Future<?> askEach(Function<Shard<P, A>, Future<?>> ask) {
        if (shards.size() == 1) {
            return ask.apply(shards.get(0));
        }
        List<Future<?>> asked = new ArrayList<>(shards.size());
        for (Shard<P, A> shard : shards) {
            asked.add(ask.apply(shard));
        }
        return Future.all(asked);
    }

    /**
     * Sends a request to every shard that has a part.
     *
     * @param request creates a shard's request from its parts
     * @param results extracts the results from a reply, one per part and in order
     * @param fill stores a result in its answer
     * @param refuse stores an error in an answer, if the shard is unreachable
     * @return a future that completes when all answers are filled in, and never fails
     */
    public <R, T> Future<?> ask(
            Function<List<P>, LogRequest<R>> request,
            Function<R, List<T>> results,
            BiConsumer<A, T> fill,
            BiConsumer<A, Errors> refuse) {
        return askEach(
                shard -> bus.ask(shard.number, request.apply(shard.parts)).transform(reply -> {
                    if (reply.succeeded()) {
                        shard.fill(results.apply(reply.result()), fill);
                    } else {
                        Errors error = BusException.errorOf(reply.cause());
                        shard.answers.forEach(answer -> refuse.accept(answer, error));
                    }
                    return Future.succeededFuture();
                }));
    }
}
