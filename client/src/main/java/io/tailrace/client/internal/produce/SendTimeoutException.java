// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.produce;

import io.tailrace.client.internal.runtime.ClientTrouble;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A record was not confirmed in time, because brokers were unreachable or unavailable. The type tells an outage of the
 * brokers from the timeouts and network errors of an application's other work.
 */
public final class SendTimeoutException extends TimeoutException {
    private static final long serialVersionUID = 1L;

    public SendTimeoutException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Returns true if the failure, or one of its causes, is a failed send that may succeed when it is repeated. */
    public static boolean isRetriableSend(Throwable failure) {
        return ClientTrouble.causes(failure)
                .anyMatch(
                        cause -> cause instanceof SendTimeoutException || cause instanceof OutOfOrderSequenceException);
    }
}
