// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.frames;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Limits how many WebSockets an event loop sets up between two polls of its sockets. A handshake and a token check take up to a millisecond.
 * In a mass reconnect, one poll finds thousands of them, and all other clients of the loop would wait for seconds.
 *
 * <p>Belongs to one event loop.
 */
public final class SetupQueue {

    static final int MAX_STEPS_PER_POLL = 8;

    /**
     * The maximum number of queued handshakes; the caller must reject further ones. The queue of first reads needs no
     * limit, because the connection limit bounds it.
     */
    static final int MAX_WAITING_HANDSHAKES = 10_000;

    private final Executor afterPoll;
    private final Queue<Runnable> handshakes = new ArrayDeque<>();
    private final Queue<Runnable> firstReads = new ArrayDeque<>();

    /**
     * The number of setup steps that have run since the event loop last polled its sockets. While it is above 0, a call
     * of {@link #resume} is scheduled.
     */
    private int steps;

    /** @param afterPoll runs a task on the event loop, after it has polled its sockets */
    public SetupQueue(Executor afterPoll) {
        this.afterPoll = afterPoll;
    }

    /** Returns true if the limit of setup steps for this poll is reached, so that a further one would be queued. */
    public boolean isBusy() {
        return steps >= MAX_STEPS_PER_POLL;
    }

    public boolean isFull() {
        return handshakes.size() >= MAX_WAITING_HANDSHAKES;
    }

    /** Runs a WebSocket handshake now, or queues it if the limit for this poll is reached. */
    public void handshake(Runnable step) {
        handshakes.add(step);
        drain();
    }

    /**
     * Runs or queues the handling of an open socket's first bytes. These take priority over handshakes, so that a
     * client that is already connected does not miss the deadline for its hello frame.
     */
    void firstRead(Runnable step) {
        firstReads.add(step);
        drain();
    }

    private void resume() {
        steps = 0;
        drain();
    }

    private void drain() {
        while (!isBusy() && !(firstReads.isEmpty() && handshakes.isEmpty())) {
            if (steps++ == 0) {
                afterPoll.execute(this::resume);
            }
            (firstReads.isEmpty() ? handshakes : firstReads).remove().run();
        }
    }
}
