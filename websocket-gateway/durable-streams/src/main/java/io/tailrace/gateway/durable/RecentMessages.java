// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.tailrace.gateway.durable.ReadRules.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The last messages of a partition by stream, so that live readers need neither the log nor its index. */
final class RecentMessages {

    /** Limits how long messages stay readable after they were deleted from the log. */
    private static final long KEEP_MS = 10_000;

    private record Added(String name, long atMs, long bytes) {}

    /** @param previousTail the stream has no message from this offset up to this one */
    private record Kept(Message message, long previousTail) {}

    private final Map<String, Deque<Kept>> byStream = new HashMap<>();
    private final Deque<Added> order = new ArrayDeque<>();
    private long heapBytes;

    void add(String name, Message message, long previousTail, long nowMs) {
        byStream.computeIfAbsent(name, any -> new ArrayDeque<>(2)).add(new Kept(message, previousTail));
        Added added =
                new Added(name, nowMs, 320L + name.length() + message.value().remaining());
        order.add(added);
        heapBytes += added.bytes;
    }

    /** Returns the messages after a position, or none if the first of them is not here. */
    List<Message> after(String name, StreamOffset from) {
        Deque<Kept> messages = byStream.get(name);
        List<Message> newestFirst = new ArrayList<>();
        for (Kept kept : messages == null ? List.<Kept>of() : messages.reversed()) {
            if (kept.message.offset() < from.logOffset()) {
                break;
            }
            newestFirst.add(kept.message);
            if (kept.previousTail <= from.logOffset()) {
                return newestFirst.reversed();
            }
        }
        return List.of();
    }

    void trim(long maxBytes, long nowMs) {
        while (!order.isEmpty() && (heapBytes > maxBytes || nowMs - order.element().atMs > KEEP_MS)) {
            Added oldest = order.remove();
            heapBytes -= oldest.bytes;
            Deque<Kept> messages = Objects.requireNonNull(byStream.get(oldest.name));
            messages.remove();
            if (messages.isEmpty()) {
                byStream.remove(oldest.name);
            }
        }
    }

    long heapBytes() {
        return heapBytes;
    }
}
