// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.cluster.memory.MemoryAccount;
import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;
import io.tailrace.gateway.http.HttpMemory;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.protocol.durable.StreamReply;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.shareddata.Shareable;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap of the large replies that have been read, and wait for the memory to be sent. Replies that begin with
 * the same array count once, because live readers share their messages. Thread-safe.
 */
final class WaitingReplies implements Shareable {

    static final StreamReply NO_ROOM =
            StreamReply.error(StreamReply.Status.BUSY, "too many large reads are waiting at this node");

    /** The heap of a message beside its bytes. */
    private static final int MESSAGE_BYTES = 80;

    private static final class Shared {
        final long bytes;
        int readers;

        Shared(long bytes) {
            this.bytes = bytes;
        }
    }

    private final IdentityHashMap<byte[], Shared> waiting = new IdentityHashMap<>();
    private final MemoryAccount memory;

    private WaitingReplies(MemoryPlan plan) {
        this.memory = plan.account(MemoryUse.STREAM_REPLIES);
    }

    /** Returns the instance of the node that {@code vertx} runs. */
    static WaitingReplies of(Vertx vertx) {
        return vertx.sharedData()
                .<String, WaitingReplies>getLocalMap(WaitingReplies.class.getName())
                .computeIfAbsent(
                        "replies",
                        key -> new WaitingReplies(GatewayMemory.of(vertx).plan()));
    }

    /** Reserves the memory to keep a reply while it is sent. Fails if the reply cannot wait, or has waited too long. */
    Future<HttpMemory.Share> reserve(ContextInternal context, StreamReply reply, long extraBytes) {
        byte[] first = reply.messages().getFirst().array();
        long heapBytes = HttpReplies.bytes(reply)
                + (long) MESSAGE_BYTES * reply.messages().size();
        Shared shared = add(first, heapBytes);
        return shared == null
                ? Future.failedFuture(NO_ROOM.text())
                : HttpMemory.of(context.owner())
                        .take(context, heapBytes + extraBytes)
                        .andThen(done -> remove(first, shared));
    }

    /** Returns null if there is no room. A reply that exceeds the limit by itself may wait alone. */
    private synchronized @Nullable Shared add(byte[] first, long heapBytes) {
        Shared shared = waiting.get(first);
        if (shared == null) {
            if (!waiting.isEmpty() && !memory.fits(heapBytes)) {
                return null;
            }
            shared = new Shared(heapBytes);
            waiting.put(first, shared);
            memory.add(heapBytes);
        }
        shared.readers++;
        return shared;
    }

    private synchronized void remove(byte[] first, Shared shared) {
        if (--shared.readers == 0) {
            memory.add(-shared.bytes);
            waiting.remove(first);
        }
    }
}
