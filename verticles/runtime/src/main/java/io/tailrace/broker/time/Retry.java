// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.time;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/** Repeats an asynchronous operation on the caller's context. */
public final class Retry<T> {

    private final Vertx vertx;
    private final Deadline deadline;
    private final Backoff backoff;
    private final Predicate<AsyncResult<T>> isRetriable;
    private final IntFunction<Future<T>> operation;
    private final Promise<T> result;

    private Retry(
            Vertx vertx,
            Deadline deadline,
            Backoff backoff,
            Predicate<AsyncResult<T>> isRetriable,
            IntFunction<Future<T>> operation) {
        this.vertx = vertx;
        this.deadline = deadline;
        this.backoff = backoff;
        this.isRetriable = isRetriable;
        this.operation = operation;
        this.result = ((VertxInternal) vertx).getOrCreateContext().promise();
    }

    /**
     * Runs the operation until its outcome is not retriable, or the next attempt would begin after the deadline. The
     * deadline does not interrupt an attempt.
     *
     * @param operation receives the number of earlier attempts
     * @return the outcome of the last attempt; a failure if the operation or the predicate throws
     */
    public static <T> Future<T> until(
            Vertx vertx,
            Deadline deadline,
            Backoff backoff,
            Predicate<AsyncResult<T>> isRetriable,
            IntFunction<Future<T>> operation) {
        Retry<T> retry = new Retry<>(vertx, deadline, backoff, isRetriable, operation);
        retry.attempt(0);
        return retry.result.future();
    }

    private void attempt(int retries) {
        try {
            operation.apply(retries).onComplete(outcome -> onOutcome(outcome, retries));
        } catch (RuntimeException e) {
            result.tryFail(e);
        }
    }

    private void onOutcome(AsyncResult<T> outcome, int retries) {
        try {
            long delayMs = backoff.delayMs(retries);
            if (isRetriable.test(outcome) && deadline.remainingMs() > delayMs) {
                vertx.timer(delayMs).onComplete(due -> attempt(retries + 1), result::fail);
            } else {
                result.handle(outcome);
            }
        } catch (RuntimeException e) {
            result.tryFail(e);
        }
    }
}
