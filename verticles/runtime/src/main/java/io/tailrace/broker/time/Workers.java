// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.time;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;

/**
 * Creates the daemon threads that Vert.x's worker pools cannot provide. The simulation replaces these methods, so
 * shards and coordinators must not start threads in any other way.
 */
public final class Workers {

    private Workers() {}

    /** Returns one thread that can delay its tasks by less than a millisecond. */
    public static ScheduledExecutorService scheduled(String name) {
        ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().daemon().name(name).factory());
        thread.prestartCoreThread();
        return thread;
    }

    /** Returns a pool whose threads stay. The first starts at once, so a later {@link ThreadShortage} cannot stop its tasks. */
    public static ExecutorService fixed(int maxThreads, ThreadFactory factory) {
        ThreadPool pool = new ThreadPool(maxThreads, factory);
        pool.grow();
        return pool;
    }

    /** Returns a pool for subtasks that their submitter waits for, which bounds the queue. Idle threads end. */
    public static ExecutorService forSubtasks(String namePrefix, int maxThreads) {
        ThreadPool pool = new ThreadPool(
                maxThreads, Thread.ofPlatform().daemon().name(namePrefix, 0).factory());
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
