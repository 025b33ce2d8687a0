// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import io.smallrye.mutiny.helpers.queues.Queues;
import io.vertx.core.Context;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Passes records from any thread to the client's context. Waking that context costs more than many records, so while the
 * writer lingers, records stay here until the wait ends or they reach a size.
 */
final class Inbox {

    private final Context own;
    private final Linger linger;
    private final long maxQuietBytes;
    private final Runnable reader;
    private final Queue<Outgoing> records = Queues.createMpscQueue();

    /** The record that takes this from above 0 to 0 or below schedules the reader. */
    private final AtomicLong bytesUntilWakeUp = new AtomicLong(1);

    /** @param reader runs on the client's context. It must call {@link #rearm} and then take the records */
    Inbox(Context own, Linger linger, long maxQuietBytes, Runnable reader) {
        this.own = own;
        this.linger = linger;
        this.maxQuietBytes = maxQuietBytes;
        this.reader = reader;
    }

    /** Adds a record. Only this method is thread-safe. */
    void add(Outgoing record) {
        records.add(record);
        long before = bytesUntilWakeUp.getAndAdd(-record.sizeBytes);
        if (before > 0 && before <= record.sizeBytes) {
            own.runOnContext(go -> reader.run());
        }
    }

    /** Makes sure that the reader runs again for records that are added after this call. */
    void rearm() {
        if (linger.isWaiting()) {
            bytesUntilWakeUp.set(maxQuietBytes);
            linger.readBeforeEnd(reader);
        } else {
            bytesUntilWakeUp.set(1);
        }
    }

    @Nullable
    Outgoing peek() {
        return records.peek();
    }

    @Nullable
    Outgoing poll() {
        return records.poll();
    }

    boolean isEmpty() {
        return records.isEmpty();
    }

    void clear() {
        records.clear();
    }
}
