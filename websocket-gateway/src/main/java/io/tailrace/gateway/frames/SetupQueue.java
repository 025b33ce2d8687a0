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

    /** Further handshakes must be rejected. Open sockets are bounded by the limit on connections. */
    static final int MAX_WAITING_HANDSHAKES = 10_000;

    private final Executor afterPoll;
    private final Queue<Runnable> handshakes = new ArrayDeque<>();
    private final Queue<Runnable> firstReads = new ArrayDeque<>();

    /** The steps since the last poll. While there are any, {@link #resume} is scheduled. */
    private int steps;

    /** @param afterPoll runs a task on the event loop, after it has polled its sockets */
    public SetupQueue(Executor afterPoll) {
        this.afterPoll = afterPoll;
    }

    /** Returns true if a step would have to wait. */
    public boolean isBusy() {
        return steps >= MAX_STEPS_PER_POLL;
    }

    public boolean isFull() {
        return handshakes.size() >= MAX_WAITING_HANDSHAKES;
    }

    /** Runs a handshake, at once unless the queue {@link #isBusy}. */
    public void handshake(Runnable step) {
        handshakes.add(step);
        drain();
    }

    /** Handles the first bytes of an open socket. These go before handshakes, so that a client's time for its hello does not run out. */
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
