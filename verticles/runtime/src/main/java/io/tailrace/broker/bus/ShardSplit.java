// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.tailrace.cluster.bus.LogRequest;
import io.tailrace.cluster.bus.PartitionKey;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Splits a request about many partitions by shard, and brings each result to the answer that waits for it. For one request, on one event
 * loop.
 *
 * <p>{@link #ask} serves requests that each shard gets once and answers once; {@link #askEach} and {@link #shards} serve the others.
 *
 * @param <P> what a shard is asked about one partition
 * @param <A> where the result of one partition goes
 */
public final class ShardSplit<P, A> {

    /**
     * What goes to one shard with one message.
     *
     * @param parts one for each answer, in the same order; both lists may be changed before the shard is asked
     */
    public record Shard<P, A>(int number, List<P> parts, List<A> answers) {

        /** Brings the results, which are in the order of the parts, to their answers. */
        public <T> void fill(List<T> results, BiConsumer<A, T> fill) {
            for (int i = 0; i < results.size(); i++) {
                fill.accept(answers.get(i), results.get(i));
            }
        }
    }

    private final Bus bus;
    private final int mostParts;

    /** By number, the last one where there are several; null for a shard that has no part. */
    private final @Nullable Shard<P, A>[] byNumber;

    private final List<Shard<P, A>> shards = new ArrayList<>(1);

    public ShardSplit(Bus bus) {
        this(bus, Integer.MAX_VALUE);
    }

    /** @param mostParts a shard is given more parts than this with several messages, one after the other, so that it can take a breath between them */
    @SuppressWarnings({"unchecked", "rawtypes"}) // an array of a generic type
    public ShardSplit(Bus bus, int mostParts) {
        this.bus = bus;
        this.mostParts = mostParts;
        this.byNumber = new Shard[bus.shardCount()];
    }

    public void add(PartitionKey partition, P part, A answer) {
        int number = bus.shardOf(partition);
        Shard<P, A> shard = byNumber[number];
        if (shard == null || shard.parts.size() == mostParts) {
            shard = new Shard<>(number, new ArrayList<>(), new ArrayList<>());
            byNumber[number] = shard;
            shards.add(shard);
        }
        shard.parts.add(part);
        shard.answers.add(answer);
    }

    /** Has every shard asked, also those without a part. */
    public void addAllShards() {
        for (int number = 0; number < byNumber.length; number++) {
            if (byNumber[number] == null) {
                Shard<P, A> shard = new Shard<>(number, new ArrayList<>(), new ArrayList<>());
                byNumber[number] = shard;
                shards.add(shard);
            }
        }
    }

    /** The shards that have a part; one comes again if it has too many for one message. */
    public List<Shard<P, A>> shards() {
        return shards;
    }

    /** Done when what is asked of each shard is done; fails if one fails. */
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
     * Asks every shard that has a part.
     *
     * @param request makes a shard's request of its parts
     * @param results the results in a reply, one per part, in order
     * @param fill brings a result to its answer
     * @param refuse brings an error to an answer, if the shard could not be reached
     * @return done when all answers are filled in; never fails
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
