// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api;

import io.tailrace.cluster.metadata.ControllerReply;
import io.tailrace.cluster.metadata.ControllerReply.Refused;
import io.tailrace.cluster.metadata.Outcome;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Converts the controller's replies for the API handlers. */
public final class Answer {

    /** The timeout for this node's own work, when a request's timeout is only meant for waiting on other nodes. */
    public static final int LOCAL_WORK_TIMEOUT_MS = 5_000;

    private Answer() {}

    /**
     * Maps a reply of the expected class with {@code done}, and a rejection of the whole request with {@code refused}.
     *
     * @throws IllegalStateException if the reply has any other class, which is a bug
     */
    public static <R extends ControllerReply, T> T of(
            ControllerReply reply, Class<R> expected, Function<R, T> done, Function<Outcome, T> refused) {
        if (expected.isInstance(reply)) {
            return done.apply(expected.cast(reply));
        }
        if (reply instanceof Refused refusal) {
            return refused.apply(refusal.outcome());
        }
        throw new IllegalStateException("the controller answered " + reply + " instead of " + expected.getSimpleName());
    }

    /**
     * Returns the error message for the client: null on success, and the error code's default text if the outcome has
     * none.
     */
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
