// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.Refused;
import io.tailrace.cluster.metadata.Outcome;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** What the API handlers have in common when they read the controller's answers. */
public final class Answer {

    /** How long a node may take for its own part of a request whose timeout is meant for other nodes. */
    public static final int LOCAL_WORK_TIMEOUT_MS = 5_000;

    private Answer() {}

    /**
     * The answer as what was asked for, or as a refusal of the whole.
     *
     * @throws IllegalStateException the controller answered something else, which is a bug
     */
    public static <R extends ControllerReply, T> T of(
            ControllerReply reply, Class<R> expected, Function<R, T> done, Function<Outcome, T> refused) {
        if (expected.isInstance(reply)) {
            return done.apply(expected.cast(reply));
        }
        if (reply instanceof Refused refusal) {
            return refused.apply(refusal.outcome());
        }
        throw new IllegalStateException(
                "the controller answered " + reply + " where " + expected.getSimpleName() + " was due");
    }

    /** The text that goes to the client: null when all is well, the code's own where there is no better one. */
    public static @Nullable String message(Outcome outcome) {
        if (outcome.isOk()) {
            return null;
        }
        return outcome.message().isEmpty() ? outcome.error().message() : outcome.message();
    }

    public static Outcome refused(Errors error) {
        return Outcome.refused(error, String.valueOf(error.message()));
    }

    /**
     * Returns the timeout for a request to the controller. Clients send 0 or a few milliseconds to say "do not wait for other
     * brokers", but the controller's own write still needs time.
     */
    public static long timeoutMs(int timeoutMs) {
        return timeoutMs < 100 ? LOCAL_WORK_TIMEOUT_MS : timeoutMs;
    }
}
