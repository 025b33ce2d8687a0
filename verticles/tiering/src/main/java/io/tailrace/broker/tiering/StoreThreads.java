// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.Secrets;
import io.tailrace.broker.store.StoppedException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.WorkerExecutor;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking calls to the remote store on a dedicated thread pool. Use it from one Vert.x context. The queue is
 * unbounded, so callers must limit their calls in flight.
 */
final class StoreThreads {
    /** A blocking operation on the cluster's folder in the remote store. */
    @FunctionalInterface
    interface Task<T> {
        T run(ClusterFolder folder) throws IOException;
    }

    private final ObjectStore store;
    private final Secrets secret;
    private final WorkerExecutor executor;
    private final Set<Future<?>> running = new LinkedHashSet<>();
    /** The folder of the previous call, which is kept so that its encryption key is not derived again. */
    private @Nullable ClusterFolder lastFolder;

    private @Nullable Uuid lastStoreId;
    private boolean isClosed;

    /** @param store the connection to the remote store, which {@link #close} closes */
    StoreThreads(Vertx vertx, String name, int threads, ObjectStore store, Secrets secret) {
        this.store = store;
        this.secret = secret;
        // The long execution limit disables the blocked-thread warning; store requests have their own timeouts.
        this.executor = vertx.createSharedWorkerExecutor(name, threads, 1, TimeUnit.DAYS);
    }

    <T> Future<T> run(Uuid storeId, Task<T> task) {
        ClusterFolder folder = lastFolder != null && storeId.equals(lastStoreId)
                ? lastFolder
                : new ClusterFolder(store, storeId, secret);
        lastFolder = folder;
        lastStoreId = storeId;
        return call(() -> task.run(folder));
    }

    /** Runs work that needs no particular folder. */
    <T> Future<T> call(Callable<T> work) {
        if (isClosed) {
            return Future.failedFuture(new StoppedException("the node stops", null));
        }
        Future<T> result = executor.executeBlocking(work, false);
        running.add(result);
        return result.andThen(done -> running.remove(result));
    }

    /**
     * Closes the store, which fails the running calls, and closes the thread pool once they have returned. Closing the
     * pool first would interrupt threads that read segments, and an interrupt closes the segment's file.
     */
    Future<?> close() {
        isClosed = true;
        store.close();
        return Future.join(List.copyOf(running)).transform(ended -> executor.close());
    }
}
