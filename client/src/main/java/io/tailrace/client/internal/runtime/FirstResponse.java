// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/** Finds the first of several servers that responds, without waiting for the timeouts of those that hang. */
public final class FirstResponse {

    /** How long an attempt runs alone before the next server is tried too. */
    public static final long HEAD_START_MS = 1_000;

    private FirstResponse() {}

    /** Like {@link #of(Vertx, List, Predicate, Function)}, for attempts that a healthy server completes at once. */
    public static <S, R> Future<R> of(Vertx vertx, List<S> servers, Function<S, Future<R>> attempt) {
        return of(vertx, servers, server -> true, attempt);
    }

    /**
     * Tries the servers in order. The next attempt starts when one fails with a retriable error, or is slow. The result
     * fails when the last attempt does.
     *
     * @param servers at least one
     * @param isSilent returns false for a server that is only busy, so that its slow attempt continues alone
     * @param attempt may run for several servers at once, so it must not change a server
     */
    public static <S, R> Future<R> of(
            Vertx vertx, List<S> servers, Predicate<S> isSilent, Function<S, Future<R>> attempt) {
        Future<R> running = attempt.apply(servers.get(0));
        if (servers.size() == 1) {
            return running;
        }
        Promise<R> first = Promise.promise();
        Promise<Void> next = Promise.promise();
        long timer = vertx.setPeriodic(HEAD_START_MS, late -> {
            if (isSilent.test(servers.get(0))) {
                vertx.cancelTimer(late);
                next.tryComplete();
            }
        });
        running.onComplete(done -> {
            vertx.cancelTimer(timer);
            if (done.succeeded()) {
                first.tryComplete(done.result());
            } else if (Retries.isRetriable(done.cause())) {
                next.tryComplete();
            } else {
                first.tryFail(done.cause());
            }
        });
        next.future()
                .compose(due -> of(vertx, servers.subList(1, servers.size()), isSilent, attempt))
                .onSuccess(first::tryComplete)
                .onFailure(first::tryFail);
        return first.future();
    }
}
