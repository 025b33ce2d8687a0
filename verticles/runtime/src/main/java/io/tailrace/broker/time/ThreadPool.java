// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.time;

import io.tailrace.cluster.bus.StoppedException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** A pool that continues with the threads that it has if the system refuses another. Its users bound the queue. */
final class ThreadPool extends ThreadPoolExecutor {

    private static final int KEEP_ALIVE_SECONDS = 10;

    private final Runnable addThread = this::prestartCoreThread;

    ThreadPool(int maxThreads, ThreadFactory factory) {
        super(maxThreads, maxThreads, KEEP_ALIVE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
    }

    /** Starts a further thread, unless the pool has all. */
    void grow() {
        ThreadShortage.start(addThread);
    }

    @Override
    public void execute(Runnable task) {
        if (isShutdown() || !getQueue().offer(task) || (isShutdown() && remove(task))) {
            throw new StoppedException("the pool has been shut down", null);
        }
        grow();
    }
}
