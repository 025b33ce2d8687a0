// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.server;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Limits how many steps of TLS handshakes an event loop computes between two polls of its sockets. A key exchange and its signature take
 * several milliseconds. In a mass reconnect, one poll finds hundreds of them, and all other clients of the loop would wait for seconds.
 *
 * <p>A connection has at most one step in the queue, and {@link AcceptPacer} stops accepting connections while the queue is long. Belongs
 * to one event loop.
 */
final class TlsHandshakeQueue {

    static final int MAX_STEPS_PER_POLL = 2;

    private static final FastThreadLocal<TlsHandshakeQueue> OF_THREAD = new FastThreadLocal<>();

    private final EventExecutor loop;

    /** The waiting tasks. A call of {@link #drain} is scheduled whenever this is not empty. */
    private final Deque<Task> tasks = new ArrayDeque<>();

    /** @param isStep false for a task that only waits for the steps before it, and does not count against the limit */
    private record Task(Runnable work, boolean isStep) {}

    private TlsHandshakeQueue(EventExecutor loop) {
        this.loop = loop;
    }

    /** Returns the queue of an event loop. Call it on that loop. */
    @SuppressWarnings("ReferenceEquality") // event loops are compared by identity
    static TlsHandshakeQueue of(EventExecutor loop) {
        TlsHandshakeQueue queue = OF_THREAD.getIfExists();
        if (queue == null || queue.loop != loop) {
            queue = new TlsHandshakeQueue(loop);
            OF_THREAD.set(queue);
        }
        return queue;
    }

    /**
     * Queues a step of a handshake. It runs after the next poll at the earliest.
     *
     * @param isFirst false if the handshake has begun. Such a step goes to the front, so that a handshake does not time out after most
     *     of its work is done
     */
    void addStep(Runnable step, boolean isFirst) {
        if (tasks.isEmpty()) {
            drainAfterPoll();
        }
        if (isFirst) {
            tasks.addLast(new Task(step, true));
        } else {
            tasks.addFirst(new Task(step, true));
        }
    }

    /** Runs a short task when the steps that are queued now have run, or at once if there are none. */
    void afterQueuedSteps(Runnable task) {
        if (tasks.isEmpty()) {
            task.run();
        } else {
            tasks.add(new Task(task, false));
        }
    }

    /** Schedules {@link #drain}, because Netty would run a task from {@code execute} before it polls again. */
    private void drainAfterPoll() {
        ScheduledFuture<?> unused = loop.schedule(this::drain, 0, TimeUnit.NANOSECONDS);
    }

    private void drain() {
        List<Runnable> due = new ArrayList<>();
        for (int steps = 0; steps < MAX_STEPS_PER_POLL && !tasks.isEmpty(); ) {
            Task task = tasks.remove();
            steps += task.isStep() ? 1 : 0;
            due.add(task.work());
        }
        if (!tasks.isEmpty()) {
            drainAfterPoll();
        }
        due.forEach(loop::execute);
    }
}
