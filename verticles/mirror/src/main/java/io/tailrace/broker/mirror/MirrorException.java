// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import java.io.IOException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The failure of a step of the mirror. Its message is a sentence for the operator. */
final class MirrorException extends RuntimeException {
    private static final int MAX_REASON_LENGTH = 2_000;

    private final boolean isRetriable;

    private MirrorException(String sentence, boolean isRetriable) {
        super(sentence, null, false, false);
        this.isRetriable = isRetriable;
    }

    MirrorException(String sentence) {
        this(sentence, false);
    }

    /** Returns a failure that a retry may resolve. */
    static MirrorException retriable(String sentence) {
        return new MirrorException(sentence, true);
    }

    /** Throws the error of a response, if it has one. */
    static void check(String subject, short code, @Nullable String message) {
        Errors error = Errors.forCode(code);
        if (error != Errors.NONE) {
            throw new MirrorException(
                    subject + ": " + (message == null || message.isBlank() ? error.message() : message),
                    error.exception() instanceof RetriableException);
        }
    }

    static boolean isRetriable(Throwable failure) {
        return failure instanceof MirrorException it
                ? it.isRetriable
                : failure instanceof RetriableException || failure instanceof IOException;
    }

    /** Returns the message as one line of bounded length. */
    static String reason(Throwable failure) {
        return reason(failure, MAX_REASON_LENGTH);
    }

    static String reason(Throwable failure, int maxLength) {
        String text = (failure.getMessage() == null ? failure.toString() : failure.getMessage())
                .replaceAll("\\p{Cntrl}+", " ");
        return text.length() > maxLength ? text.substring(0, maxLength) + "..." : text;
    }
}
