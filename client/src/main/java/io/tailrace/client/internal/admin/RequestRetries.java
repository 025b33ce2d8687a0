// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.admin;

import io.tailrace.client.internal.net.Brokers;
import io.tailrace.client.internal.net.Connection;
import io.tailrace.client.internal.net.Operation;
import io.tailrace.client.internal.runtime.Retries;
import io.vertx.core.Future;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Sends admin requests, and retries them after retriable errors. It runs only on the client's context. */
final class RequestRetries {

    private final Brokers brokers;
    private final Operation operation;

    RequestRetries(Brokers brokers, Operation operation) {
        this.operation = operation;
        this.brokers = brokers;
    }

    /** Retries an attempt while the operation lasts. */
    <T> Future<T> retry(Supplier<Future<T>> attempt) {
        return brokers.withRetries(() -> operation.unlessEnded(attempt));
    }

    /** Like {@link #retry}, for a write that begins at once on the connection. */
    <T> Future<T> write(Supplier<Future<Connection>> whom, Supplier<Future<T>> write) {
        return retry(() -> whom.get().compose(connected -> {
            operation.beforeSend();
            return write.get();
        }));
    }

    /** @param refusal returns the error in a response, or null */
    <R extends ApiMessage> Future<R> ask(
            Supplier<Future<Connection>> whom,
            ApiMessage request,
            int version,
            Function<R, @Nullable Throwable> refusal) {
        return brokers.withRetries(() -> operation
                        .unlessEnded(whom)
                        .compose(connection -> {
                            operation.beforeSend();
                            return connection.<R>ask(request, version);
                        })
                        .compose(response -> {
                            Throwable no = refusal.apply(response);
                            return no == null
                                            || !Retries.isRetriable(no)
                                            || no instanceof UnknownTopicOrPartitionException
                                    ? Future.succeededFuture(response)
                                    : Future.failedFuture(no);
                        }))
                .compose(response -> {
                    Throwable no = refusal.apply(response);
                    return no == null ? Future.succeededFuture(response) : Future.failedFuture(no);
                });
    }

    /** Returns the exception for an error code, or null if there is no error. */
    static @Nullable Throwable refusal(short code, @Nullable String message) {
        return code == Errors.NONE.code() ? null : Errors.forCode(code).exception(message);
    }
}
