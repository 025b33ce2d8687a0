// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.protocol.streams.StreamReply;
import java.nio.ByteBuffer;
import java.util.IdentityHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap of the large replies that have been read, and wait for the memory to be sent. Replies that begin with
 * the same buffer count once, because live readers share their messages. Thread-safe.
 */
final class WaitingReplies {

    static final WaitingReplies OF_THIS_PROCESS = new WaitingReplies();

    private static final long MAX_BYTES = Math.clamp(Runtime.getRuntime().maxMemory() / 16, 8 << 20, 64 << 20);

    private static final class Shared {
        final long bytes;
        int readers;

        Shared(long bytes) {
            this.bytes = bytes;
        }
    }

    private final IdentityHashMap<ByteBuffer, Shared> waiting = new IdentityHashMap<>();
    private long bytes;

    private WaitingReplies() {}

    /** Returns the action that ends the wait, and may run repeatedly; or null if there is no room for the reply. */
    synchronized @Nullable Runnable add(StreamReply reply) {
        ByteBuffer first = reply.messages().getFirst();
        Shared shared = waiting.computeIfAbsent(first, any -> new Shared(HttpReplies.bytes(reply)));
        if (shared.readers++ == 0) {
            bytes += shared.bytes;
        }
        if (bytes > MAX_BYTES) {
            remove(first, shared);
            return null;
        }
        AtomicBoolean isRemoved = new AtomicBoolean();
        return () -> {
            if (!isRemoved.getAndSet(true)) {
                remove(first, shared);
            }
        };
    }

    private synchronized void remove(ByteBuffer first, Shared shared) {
        if (--shared.readers == 0) {
            bytes -= shared.bytes;
            waiting.remove(first);
        }
    }
}
