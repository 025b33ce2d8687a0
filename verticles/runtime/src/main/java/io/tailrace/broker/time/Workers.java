// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.time;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Creates the daemon threads that Vert.x's worker pools cannot provide. The simulation replaces these methods, so
 * shards and coordinators must not start threads in any other way.
 */
public final class Workers {

    private static final int KEEP_ALIVE_SECONDS = 10;

    private Workers() {}

    /** Returns one thread that can delay its tasks by less than a millisecond. */
    public static ScheduledExecutorService scheduled(String name) {
        return new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().daemon().name(name).factory());
    }

    /** Returns a pool for subtasks that their submitter waits for, which bounds the queue. Idle threads end. */
    public static ExecutorService forSubtasks(String namePrefix, int maxThreads) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                maxThreads,
                maxThreads,
                KEEP_ALIVE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                Thread.ofPlatform().daemon().name(namePrefix, 0).factory());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
