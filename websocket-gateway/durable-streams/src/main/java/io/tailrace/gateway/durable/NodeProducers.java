// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.durable.StreamReply;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest;
import io.tailrace.protocol.durable.StreamRequest.Operation;
import io.tailrace.protocol.durable.StreamRequest.Producer;
import io.vertx.core.Future;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.PromiseInternal;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lends a producer of this node to each write that has none, so that the node can repeat the write after a change of leader.
 *
 * <p>Each write begins a new epoch, so it needs no knowledge of the stream, and a delayed attempt of an earlier write is
 * fenced. A producer has one write in flight for each stream. Thread-safe.
 */
final class NodeProducers {

    /** More writes to one stream wait, so that nodes do not displace the producers of clients from its table. */
    private static final int MAX_IN_FLIGHT = 16;

    private static final int MAX_WAITING = 10_000;

    private record Key(String topic, String name) {}

    private static final class Lanes {
        final BitSet busy = new BitSet(MAX_IN_FLIGHT);
        final Queue<PromiseInternal<Integer>> waiting = new ArrayDeque<>(0);
    }

    /** Differs for each start of a node, because the epochs begin again. */
    private final String prefix = "~" + Long.toString(new SecureRandom().nextLong() >>> 16, Character.MAX_RADIX) + ".";

    private final Map<Key, Lanes> streams = new HashMap<>();
    private long lastEpoch;
    private int waiting;

    /** Sends a write, with a producer if a repetition could otherwise be written twice or be rejected. */
    Future<StreamReply> send(
            ContextInternal context, StreamRequest write, Function<StreamRequest, Future<StreamReply>> leader) {
        if (write.isIdempotent() || write.operation() == Operation.DELETE) {
            return leader.apply(write);
        }
        Key key = new Key(write.topic(), write.name());
        Future<Integer> lane = acquire(key, context);
        if (lane == null) {
            return Future.succeededFuture(StreamReply.error(Status.BUSY, "too many writes are waiting at this node"));
        }
        return lane.compose(index -> leader.apply(write.withProducer(new Producer(prefix + index, nextEpoch(), 0)))
                .andThen(done -> release(key, index))
                .map(reply -> withoutProducer(write, reply)));
    }

    private synchronized long nextEpoch() {
        return ++lastEpoch;
    }

    private synchronized @Nullable Future<Integer> acquire(Key key, ContextInternal context) {
        Lanes lanes = streams.computeIfAbsent(key, any -> new Lanes());
        int free = lanes.busy.nextClearBit(0);
        if (free < MAX_IN_FLIGHT) {
            lanes.busy.set(free);
            return Future.succeededFuture(free);
        }
        if (waiting == MAX_WAITING) {
            return null;
        }
        waiting++;
        PromiseInternal<Integer> turn = context.promise();
        lanes.waiting.add(turn);
        return turn.future();
    }

    private void release(Key key, int index) {
        PromiseInternal<Integer> next;
        synchronized (this) {
            Lanes lanes = Objects.requireNonNull(streams.get(key));
            next = lanes.waiting.poll();
            if (next == null) {
                lanes.busy.clear(index);
                if (lanes.busy.isEmpty()) {
                    streams.remove(key);
                }
                return;
            }
            waiting--;
        }
        // In a later task, because writes that fail at once would otherwise nest.
        next.context().runOnContext(later -> next.complete(index));
    }

    /** The client has sent its write once, so it is no duplicate for the client. */
    private static StreamReply withoutProducer(StreamRequest write, StreamReply reply) {
        Status written = write.operation() == Operation.CREATE ? Status.CREATED : Status.OK;
        return new StreamReply(
                reply.status() == Status.UNCHANGED ? written : reply.status(),
                reply.text(),
                reply.settings(),
                reply.offset(),
                reply.upToDate(),
                reply.closed(),
                reply.messages(),
                Optional.empty());
    }
}
