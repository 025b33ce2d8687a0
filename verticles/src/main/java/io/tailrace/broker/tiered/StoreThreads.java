// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.tailrace.broker.backup.store.ObjectStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;

/** Runs blocking calls of the store on threads of their own, for one context. Callers bound the number of calls. */
final class StoreThreads {
    /** Work on the cluster's folder. */
    @FunctionalInterface
    interface Task<T> {
        T run(ClusterFolder folder) throws IOException;
    }

    private final ObjectStore store;
    private final Optional<String> secret;
    private final WorkerExecutor executor;
    private final Set<Future<?>> running = new LinkedHashSet<>();
    /** The folder of the last call, which keeps its derived key. */
    private final Map<Uuid, ClusterFolder> folders = new HashMap<>();

    private boolean isClosed;

    /** @param store is closed with this object */
    StoreThreads(Vertx vertx, String name, int threads, ObjectStore store, Optional<String> secret) {
        this.store = store;
        this.secret = secret;
        this.executor = vertx.createSharedWorkerExecutor(name, threads, 1, TimeUnit.DAYS); // requests have own timeouts
    }

    <T> Future<T> run(Uuid storeId, Task<T> task) {
        if (isClosed) {
            return Future.failedFuture(new IOException("the node stops"));
        }
        folders.keySet().retainAll(Set.of(storeId));
        ClusterFolder folder = folders.computeIfAbsent(storeId, id -> new ClusterFolder(store, id, secret));
        Future<T> result = executor.executeBlocking(() -> task.run(folder), false);
        running.add(result);
        return result.andThen(done -> running.remove(result));
    }

    /** Fails the calls, and waits for their threads. Closing the executor earlier would interrupt the reads of segments. */
    Future<?> close() {
        isClosed = true;
        store.close();
        return Future.join(List.copyOf(running)).transform(ended -> executor.close());
    }
}
