// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Gives each task a thread. While many are busy, a task first waits a moment for one of them to finish, because parking
 * one thread and waking another costs more CPU than all of the client's other work for a record. Thread-safe.
 */
public final class HandoffExecutor implements Executor {

    static final int MANY_THREADS = 64;
    private static final long MAX_WAIT_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    private final Executor pool;
    private final AtomicInteger busy = new AtomicInteger();
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isSweepDue = new AtomicBoolean();

    /** @param pool starts each task at once */
    public HandoffExecutor(Executor pool) {
        this.pool = pool;
    }

    /** @throws OutOfMemoryError if no thread can be started; the task then never runs */
    @Override
    public void execute(Runnable task) {
        if (busy.get() < MANY_THREADS) {
            pool.execute(() -> work(task));
            return;
        }
        waiting.add(task);
        if (isSweepDue.compareAndSet(false, true)) {
            try {
                pool.execute(this::sweep);
            } catch (OutOfMemoryError noThread) {
                isSweepDue.set(false);
                if (waiting.remove(task)) {
                    throw noThread;
                }
            }
        }
    }

    private void work(Runnable first) {
        busy.incrementAndGet();
        try {
            for (Runnable task = first; task != null; task = waiting.poll()) {
                task.run();
                // The cancellation of one task must not reach the next.
                Thread.interrupted();
            }
        } finally {
            busy.decrementAndGet();
        }
    }

    /** Starts the tasks that no busy thread has taken. */
    private void sweep() {
        LockSupport.parkNanos(MAX_WAIT_NANOS);
        isSweepDue.set(false);
        for (Runnable next = waiting.poll(); next != null; next = waiting.poll()) {
            Runnable task = next;
            try {
                pool.execute(() -> work(task));
            } catch (OutOfMemoryError noThread) {
                work(task);
            }
        }
    }
}
