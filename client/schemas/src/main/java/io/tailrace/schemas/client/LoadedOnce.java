// SPDX-License-Identifier: Apache-2.0
package io.tailrace.schemas.client;

import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.LinkedHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A cache for the immutable entries of a registry. Concurrent callers share one request, and failures are not cached.
 */
final class LoadedOnce<V> {

    private static final int MAX_ENTRIES = 1_000;

    private final Vertx vertx;

    /** The least recently used entry comes first. */
    private final LinkedHashMap<Object, CompletableFuture<V>> entries = new LinkedHashMap<>(16, 0.75f, true);

    LoadedOnce(Vertx vertx) {
        this.vertx = vertx;
    }

    /** Returns a cached value at once. A loaded value arrives on the subscriber's context. */
    Uni<V> get(Object key, Supplier<Uni<V>> load) {
        return Uni.createFrom().deferred(() -> {
            CompletableFuture<V> entry = entry(key, load);
            if (entry.isDone() && !entry.isCompletedExceptionally()) {
                return Uni.createFrom().item(entry.join());
            }
            Context caller = vertx.getOrCreateContext();
            // A copy, because a subscriber that cancels must not cancel the others.
            return Uni.createFrom()
                    .completionStage(entry.copy())
                    .emitOn(task -> caller.runOnContext(unused -> task.run()));
        });
    }

    private CompletableFuture<V> entry(Object key, Supplier<Uni<V>> load) {
        CompletableFuture<V> entry;
        synchronized (entries) {
            entry = entries.get(key);
            if (entry != null && !entry.isCompletedExceptionally()) {
                return entry;
            }
            entry = new CompletableFuture<>();
            entries.put(key, entry);
            if (entries.size() > MAX_ENTRIES) {
                entries.remove(entries.keySet().iterator().next());
            }
        }
        Uni.createFrom().deferred(load::get).subscribe().with(entry::complete, entry::completeExceptionally);
        return entry;
    }
}
