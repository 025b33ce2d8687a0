// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.durable;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Counts the work that a node waits for before it stops. Thread-safe. */
final class InFlightWork {

    /** The work in flight, plus one until the stop begins. */
    private final AtomicInteger count = new AtomicInteger(1);

    private final Promise<Boolean> drained = Promise.promise();

    <T> Future<T> run(Supplier<Future<T>> work) {
        count.incrementAndGet();
        return Future.succeededFuture().compose(now -> work.get()).andThen(done -> leave());
    }

    /** Completes with true when no work is in flight, or with false after the timeout. Call this once. */
    Future<Boolean> drain(Vertx vertx, long timeoutMs) {
        Promise<Boolean> done = ((VertxInternal) vertx).getOrCreateContext().promise();
        long timer = vertx.setTimer(timeoutMs, late -> drained.tryComplete(false));
        drained.future().onComplete(done);
        leave();
        return done.future().andThen(any -> vertx.cancelTimer(timer));
    }

    private void leave() {
        if (count.decrementAndGet() == 0) {
            drained.tryComplete(true);
        }
    }
}
