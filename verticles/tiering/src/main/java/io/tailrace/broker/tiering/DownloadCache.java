// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.partitions.RemoteStore;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A size-bounded cache of downloads, in which concurrent readers of the same name share one download. It evicts the
 * least recently used entries, and does not cache failures. Not thread-safe: use it from one Vert.x context.
 */
final class DownloadCache<V> {
    /**
     * Limits the number of entries, because each may hold an open file. Every entry is charged at least the cache's
     * size divided by this number.
     */
    private static final int MAX_ENTRIES = 1_024;

    private static final int MAX_PENDING = 256;

    /**
     * No read-ahead starts while this many downloads are pending, so that a download that a reader needs now does not
     * queue for long.
     */
    private static final int MAX_PENDING_FOR_READ_AHEAD = 48;

    private static final class Entry<V> {
        /**
         * The result of the download. The promise is not bound to a context, so its listeners run synchronously, before
         * the value can be evicted.
         */
        final Promise<V> value = Promise.promise();

        final long bytes;
        boolean isUnread = true;
        long usedMs = SteadyClock.nowMs();

        Entry(long bytes) {
            this.bytes = bytes;
        }
    }

    private final long maxBytes;
    private final Consumer<V> onEviction;
    private final LinkedHashMap<String, Entry<V>> entries = new LinkedHashMap<>();
    private long bytes;
    private long unreadBytes;
    private int pending;

    DownloadCache(long maxBytes, Consumer<V> onEviction) {
        this.maxBytes = maxBytes;
        this.onEviction = onEviction;
    }

    boolean contains(String name) {
        return entries.containsKey(name);
    }

    /**
     * Returns the cached value, and starts its download if necessary. Fails at once if pending downloads leave no room
     * for another.
     */
    Future<V> get(String name, long size, Supplier<Future<V>> download) {
        Entry<V> entry = entries.get(name);
        if (entry == null) {
            entry = begin(name, size, download);
        } else {
            entry.usedMs = SteadyClock.nowMs();
            entries.putLast(name, entry);
        }
        if (entry == null) {
            return Future.failedFuture(new RemoteStore.BusyException());
        }
        markRead(entry);
        return entry.value.future();
    }

    /**
     * Starts a download that no reader needs yet, and returns false if there is no room for it. Entries that nobody has
     * read may take at most a quarter of the cache; otherwise later read-aheads would evict them before they are used.
     */
    boolean readAhead(String name, long size, Supplier<Future<V>> download) {
        return contains(name)
                || (pending < MAX_PENDING_FOR_READ_AHEAD
                        && unreadBytes + size <= maxBytes / 4
                        && begin(name, size, download) != null);
    }

    private @Nullable Entry<V> begin(String name, long size, Supplier<Future<V>> download) {
        Entry<V> entry = new Entry<>(Math.max(size, maxBytes / MAX_ENTRIES));
        if (pending >= MAX_PENDING) {
            return null;
        }
        evictTo(maxBytes - entry.bytes);
        if (bytes + entry.bytes > maxBytes && pending > 0) {
            return null;
        }
        entries.put(name, entry);
        bytes += entry.bytes;
        unreadBytes += entry.bytes;
        pending++;
        download.get().onComplete(result -> {
            pending--;
            if (result.failed()) {
                entries.remove(name);
                forget(entry);
            }
            entry.value.handle(result);
        });
        return entry;
    }

    /** Evicts completed downloads, least recently used first, until the cache holds at most {@code targetBytes}. */
    void evictTo(long targetBytes) {
        evictWhile(entry -> bytes > targetBytes);
    }

    /** Evicts the completed downloads that were last used before this time of the steady clock. */
    void evictUnusedSince(long sinceMs) {
        evictWhile(entry -> entry.usedMs < sinceMs);
    }

    private void evictWhile(Predicate<Entry<V>> isUnwanted) {
        for (Iterator<Entry<V>> oldest = entries.values().iterator(); oldest.hasNext(); ) {
            Entry<V> entry = oldest.next();
            if (!isUnwanted.test(entry)) {
                return;
            }
            if (entry.value.future().succeeded()) {
                oldest.remove();
                forget(entry);
                onEviction.accept(entry.value.future().result());
            }
        }
    }

    private void forget(Entry<V> entry) {
        markRead(entry);
        bytes -= entry.bytes;
    }

    private void markRead(Entry<V> entry) {
        unreadBytes -= entry.isUnread ? entry.bytes : 0;
        entry.isUnread = false;
    }
}
