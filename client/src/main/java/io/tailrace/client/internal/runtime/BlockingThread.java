// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread of one blocking call, and the actions that its work has registered for a cancellation. Thread-safe. */
public final class BlockingThread {

    private static final Logger log = LoggerFactory.getLogger("io.tailrace.client.BlockingWork");

    /** The class behind {@code Uni.await}. */
    private static final String AWAIT = "io.smallrye.mutiny.operators.uni.UniBlockingAwait";

    private final Executor executor;
    private final List<AutoCloseable> actions = new ArrayList<>();
    private @Nullable Thread thread;
    private boolean isCancelled;
    private boolean wasAwaiting;

    /** Completes when the actions have returned. */
    private volatile @Nullable CompletableFuture<Void> cancelling;

    /** @param executor runs the actions, which may block */
    public BlockingThread(Executor executor) {
        this.executor = executor;
    }

    /** Binds the current thread. Returns false if the call is cancelled already. */
    public synchronized boolean enter() {
        thread = Thread.currentThread();
        return !isCancelled;
    }

    /** Releases the current thread, after any running action. */
    public void exit() {
        synchronized (this) {
            thread = null;
            actions.clear();
        }
        awaitActions();
    }

    public synchronized boolean isCurrent() {
        return Thread.currentThread().equals(thread);
    }

    public synchronized void register(AutoCloseable action) {
        if (isCancelled) {
            throw new CancellationException("the call is cancelled");
        }
        actions.add(action);
    }

    public void unregister(AutoCloseable action) {
        synchronized (this) {
            actions.remove(action);
        }
        awaitActions();
    }

    /** An action that ran later could hit the next statement on a pooled connection. */
    private void awaitActions() {
        CompletableFuture<Void> running = cancelling;
        if (running != null) {
            running.join();
        }
    }

    /** Runs the actions, and then interrupts the thread. It does not block. */
    public synchronized void cancel() {
        isCancelled = true;
        if (actions.isEmpty()) {
            interrupt();
            return;
        }
        List<AutoCloseable> due = List.copyOf(actions);
        cancelling = CompletableFuture.runAsync(
                () -> {
                    due.forEach(BlockingThread::run);
                    interrupt();
                },
                executor);
    }

    private static void run(AutoCloseable action) {
        try {
            action.close();
        } catch (Throwable failure) {
            log.warn(
                    "the action of BlockingWork.onCancel has failed; the call's key waits until its work returns",
                    failure);
        }
    }

    private synchronized void interrupt() {
        if (thread != null) {
            wasAwaiting = Arrays.stream(thread.getStackTrace())
                    .anyMatch(frame -> frame.getClassName().equals(AWAIT));
            thread.interrupt();
        }
    }

    /** Returns true if the interrupt has ended an {@code await()}. Mutiny does not cancel that subscription. */
    public synchronized boolean wasAwaiting() {
        return wasAwaiting;
    }
}
