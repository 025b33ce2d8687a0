// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

import io.vertx.core.Future;
import java.util.LinkedHashSet;
import java.util.function.Function;

/** Runs a limited number of asynchronous tasks at once, in order. Each subject waits in it at most once. For one context. */
final class TaskQueue<S> {
    private final int maxRunning;
    private final Function<S, Future<?>> task;
    private final LinkedHashSet<S> waiting = new LinkedHashSet<>();
    private int running;
    private boolean isStarting;

    /** @param task handles its own failures */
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
            return; // a task has ended at once; the loop below continues without recursion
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
