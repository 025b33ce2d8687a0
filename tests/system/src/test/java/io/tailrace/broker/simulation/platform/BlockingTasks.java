// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation.platform;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/**
 * Replaces the JDK's threads and pools, whose tasks may wait for a {@link CompletableFuture}, as those of the backup do.
 * Such a task needs a stack of its own, so it gets a real thread. That thread runs only while the scheduler's thread
 * waits for it, which keeps the order of events.
 */
public final class BlockingTasks {

    private BlockingTasks() {}

    @Replaces(Thread.Builder.OfPlatform.class)
    public static Thread start(Thread.Builder.OfPlatform ignored, Runnable task) {
        return Task.start(task, 0);
    }

    @Replaces(Executors.class)
    public static ExecutorService newCachedThreadPool(ThreadFactory ignored) {
        return new Pool(1);
    }

    @Replaces(CompletableFuture.class)
    public static <T> T join(CompletableFuture<T> future) {
        Task.await(future, Long.MAX_VALUE);
        return future.join();
    }

    @Replaces(CompletableFuture.class)
    public static <T> T get(CompletableFuture<T> future, long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        Task.await(future, unit.toNanos(timeout));
        return future.get(0, unit);
    }

    @Replaces(CompletableFuture.class)
    public static <T> CompletableFuture<T> completeOnTimeout(
            CompletableFuture<T> future, T value, long timeout, TimeUnit unit) {
        Scheduler.active().afterNanos(unit.toNanos(timeout), () -> future.complete(value));
        return future;
    }

    @Replaces(LockSupport.class)
    public static void parkNanos(long nanos) {
        Scheduler.active().spend(nanos);
    }

    /** Replaces {@link ThreadPoolExecutor} and {@link ScheduledThreadPoolExecutor}. Each task starts when it is due. */
    public static final class Pool extends ScheduledThreadPoolExecutor {

        public Pool(int threads) {
            super(threads);
        }

        public Pool(int threads, ThreadFactory factory, RejectedExecutionHandler rejected) {
            super(threads);
        }

        public Pool(
                int threads,
                int maxThreads,
                long keepAlive,
                TimeUnit unit,
                BlockingQueue<Runnable> queue,
                ThreadFactory factory,
                RejectedExecutionHandler rejected) {
            super(threads);
        }

        /** Also serves {@link #execute}. Returns null, because no caller cancels a task. */
        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            Task.start(
                    () -> {
                        if (!isShutdown()) {
                            task.run();
                        }
                    },
                    unit.toNanos(delay));
            return null;
        }
    }

    /** Unwinds a task that still waits when its simulation ends. */
    private static final class Abandoned extends Error {}

    static final class Task extends Thread {

        private final Scheduler scheduler = Scheduler.active();
        private final SimThread thread = new SimThread(scheduler.current().process());
        private final Runnable work;
        private final Semaphore resumed = new Semaphore(0);
        private final Semaphore suspended = new Semaphore(0);
        private boolean isAbandoned;
        private Throwable failure;

        private Task(Runnable work) {
            this.work = work;
            setDaemon(true);
        }

        static Task start(Runnable work, long delayNanos) {
            Task task = new Task(work);
            task.scheduler.afterNanos(
                    delayNanos,
                    () -> task.thread.enqueue(() -> {
                        task.scheduler.blockingTasks.add(task);
                        task.start();
                        task.proceed();
                    }));
            return task;
        }

        @Override
        public void run() {
            resumed.acquireUninterruptibly();
            try {
                work.run();
            } catch (Throwable thrown) {
                failure = thrown;
            } finally {
                scheduler.blockingTasks.remove(this);
                suspended.release();
            }
        }

        /** Runs the task until it ends or waits again. */
        private void proceed() {
            resumed.release();
            suspended.acquireUninterruptibly();
            if (failure != null && !isAbandoned) {
                throw new IllegalStateException("a blocking task has failed", failure);
            }
        }

        static void await(CompletableFuture<?> future, long timeoutNanos) {
            if (future.isDone()) {
                return;
            }
            if (!(Thread.currentThread() instanceof Task task)) {
                throw new AssertionError("an event loop or a worker waits for a future");
            }
            if (!task.isAbandoned) {
                CompletableFuture<Void> over = new CompletableFuture<>();
                future.whenComplete((result, cause) -> over.complete(null));
                over.thenRun(() -> task.thread.execute(task::proceed));
                task.scheduler.afterNanos(timeoutNanos, () -> over.complete(null));
                task.suspended.release();
                task.resumed.acquireUninterruptibly();
            }
            if (task.isAbandoned) {
                throw new Abandoned();
            }
        }

        static void abandonAll(Scheduler scheduler) {
            for (Task task : List.copyOf(scheduler.blockingTasks)) {
                task.isAbandoned = true;
                task.thread.hang();
                scheduler.runAs(task.thread, task::proceed);
            }
        }
    }
}
