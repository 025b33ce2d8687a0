// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.vertx.core.Future;
import java.util.LinkedHashSet;
import java.util.function.Function;

/**
 * Runs an asynchronous task for each queued item, in order, with a limit on the tasks in flight. Adding an item that is
 * already waiting has no effect. Use it from one Vert.x context.
 */
final class TaskQueue<S> {
    private final int maxRunning;
    private final Function<S, Future<?>> task;
    private final LinkedHashSet<S> waiting = new LinkedHashSet<>();
    private int running;
    private boolean isStarting;

    /** @param task starts the work for one item. The queue ignores a failed result, so the task must handle it */
    TaskQueue(int maxRunning, Function<S, Future<?>> task) {
        this.maxRunning = maxRunning;
        this.task = task;
    }

    void add(S subject) {
        waiting.add(subject);
        startTasks();
    }

    void remove(S subject) {
        waiting.remove(subject);
    }

    private void startTasks() {
        if (isStarting) {
            // A task has completed synchronously and called this method again. The running loop starts the next task,
            // which avoids deep recursion.
            return;
        }
        isStarting = true;
        try {
            while (running < maxRunning && !waiting.isEmpty()) {
                Future<?> started = task.apply(waiting.removeFirst());
                running++;
                started.onComplete(done -> {
                    running--;
                    startTasks();
                });
            }
        } finally {
            isStarting = false;
        }
    }
}
