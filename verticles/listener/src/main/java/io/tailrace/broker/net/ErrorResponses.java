// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import io.tailrace.cluster.bus.StoppedException;
import io.vertx.core.eventbus.ReplyException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.jspecify.annotations.Nullable;

/** Turns the exception of a failed handler into an error response. No other class does that. */
final class ErrorResponses {

    private ErrorResponses() {}

    /**
     * Returns the API's error response, or null if the request wants no response; closing the connection is then the
     * only way to report the error.
     */
    static @Nullable ApiMessage response(AbstractRequest request, Throwable failure) {
        Throwable kafkaError = toKafka(failure);
        AbstractResponse response = request.getErrorResponse(0, kafkaError);
        if (response instanceof DescribeConfigsResponse configs) {
            // kafka-clients uses the error code's default message here, which does not name the cause.
            configs.data().results().forEach(result -> result.setErrorMessage(kafkaError.getMessage()));
        }
        return response == null ? null : response.data();
    }

    /** Converts {@code failure} to a Kafka exception that reveals no internals of the broker. */
    static Throwable toKafka(Throwable failure) {
        if (failure instanceof ApiException) {
            return failure;
        }
        if (failure instanceof TimeoutException
                || failure instanceof ReplyException
                || StoppedException.explains(failure)) {
            // Every failure of the event bus is retriable.
            return new org.apache.kafka.common.errors.TimeoutException("no answer in time");
        }
        return new UnknownServerException("the broker failed to answer; its log has the cause");
    }

    /** Returns true if the environment caused the failure rather than a bug, so that one log line is enough. */
    static boolean isExpected(Throwable failure) {
        return !(toKafka(failure) instanceof UnknownServerException);
    }
}
