// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.nodes;

import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import org.jspecify.annotations.Nullable;

/** A request of a {@link NodeChannel} has got no response. */
public final class NodeRequestException extends ReplyException {

    /** What has become of the request. */
    public enum Outcome {
        /** This node knows no way to the receiver. */
        NOT_SENT,
        /** The other node does not serve the channel, or not yet. */
        UNSUPPORTED,
        /** The other node may have carried the request out, or may still do so. */
        UNKNOWN
    }

    private final Outcome outcome;

    private NodeRequestException(Outcome outcome, ReplyFailure type, @Nullable String message) {
        super(type, message);
        this.outcome = outcome;
    }

    /** Classifies a failure of the event bus. */
    static NodeRequestException of(int nodeId, ReplyException failure) {
        ReplyFailure type = failure.failureType();
        // A node registers a codec when it starts to serve the channel, so one without the codec has no receiver.
        if (type == ReplyFailure.ERROR && String.valueOf(failure.getMessage()).startsWith("No message codec")) {
            return new NodeRequestException(
                    Outcome.UNSUPPORTED,
                    ReplyFailure.NO_HANDLERS,
                    "node " + nodeId + " does not serve this request yet");
        }
        return new NodeRequestException(
                type == ReplyFailure.NO_HANDLERS ? Outcome.NOT_SENT : Outcome.UNKNOWN, type, failure.getMessage());
    }

    /** Returns the exception for a request that the sender or the receiver has abandoned. */
    static NodeRequestException abandoned(String reason) {
        return new NodeRequestException(Outcome.UNKNOWN, ReplyFailure.ERROR, reason);
    }

    public Outcome outcome() {
        return outcome;
    }

    /** Returns true if the failure proves that no handler has seen the request, so that even a write may be repeated. */
    public static boolean isUndelivered(@Nullable Throwable failure) {
        return failure instanceof NodeRequestException it && it.outcome != Outcome.UNKNOWN;
    }
}
