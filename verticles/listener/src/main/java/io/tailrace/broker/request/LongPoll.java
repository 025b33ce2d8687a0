// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.request;

import org.jspecify.annotations.Nullable;

/**
 * Lets the listener end a handler's long poll early, because the client is gone, the node stops, or memory is short. The handler
 * then responds with what it has.
 *
 * <p>One for each request. Belongs to the event loop of its connection.
 */
public final class LongPoll {

    private @Nullable Runnable answerNow;
    private boolean ended;

    /** Runs {@code answer} once when the poll must end, or at once if it has already ended. */
    public void onEnd(Runnable answer) {
        if (ended) {
            answer.run();
        } else {
            answerNow = answer;
        }
    }

    /** Ends the poll early. */
    public void end() {
        ended = true;
        Runnable waiting = answerNow;
        answerNow = null;
        if (waiting != null) {
            waiting.run();
        }
    }
}
