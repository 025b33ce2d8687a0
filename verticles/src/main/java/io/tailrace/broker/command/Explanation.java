// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.vertx.core.VertxException;
import java.io.IOException;
import java.util.Objects;

/** Describes a failure for the operator: the message of its cause, and also its type unless the message was written for people. */
final class Explanation {

    private Explanation() {}

    static String of(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null && !(cause instanceof IOException)) {
            cause = cause.getCause();
        }
        String message = Objects.requireNonNullElse(cause.getMessage(), "");
        // Future.failedFuture(String) wraps its message in a VertxException.
        boolean readable =
                (cause.getClass() == IOException.class || cause instanceof VertxException) && !message.isEmpty();
        return readable ? message : cause.getClass().getSimpleName() + (message.isEmpty() ? "" : ": " + message);
    }
}
