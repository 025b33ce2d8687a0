// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import io.smallrye.mutiny.Uni;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Turns futures on the client's context into {@code Uni}s on the subscriber's context. Subscribers without a context get results
 * on a separate one, so that their work delays no connection.
 */
public final class Bridge {

    private final Context own;
    private final Context forOthers;
    private final Traces traces;
    private final AtomicInteger outages = new AtomicInteger();

    public Bridge(VertxInternals vertx) {
        this.own = vertx.newLastingContext();
        this.forOthers = vertx.newContext();
        this.traces = new Traces(vertx);
    }

    /** Returns the client's context, to which connections and all protocol state are confined. */
    public Context own() {
        return own;
    }

    public Traces traces() {
        return traces;
    }

    /** Returns the context on which the current caller gets its results. */
    public Context caller() {
        Context current = Vertx.currentContext();
        if (current != null) {
            return current;
        }
        CallScope scope = CallScope.current();
        return scope == null ? forOthers : scope.context();
    }

    /** Notes that a connection attempt has failed while the client had no other connection. */
    public void noteOutage() {
        outages.incrementAndGet();
    }

    /** Returns a number that keeps changing while the client reaches no broker. */
    public int outages() {
        return outages.get();
    }

    /** Emits the fallback if the work takes too long. It uses the JDK's timer, which a blocked event loop cannot delay. */
    public <T> Uni<T> orAfter(long timeoutMs, T fallback, Uni<T> work) {
        return Uni.createFrom().emitter(emitter -> {
            Context caller = Vertx.currentContext();
            CompletableFuture<T> timer =
                    new CompletableFuture<T>().completeOnTimeout(fallback, timeoutMs, TimeUnit.MILLISECONDS);
            var unused = timer.thenAccept(late -> {
                if (caller == null) {
                    emitter.complete(late);
                } else {
                    caller.runOnContext(back -> emitter.complete(late));
                }
            });
            emitter.onTermination(() -> timer.cancel(false));
            work.subscribe().with(emitter::complete, emitter::fail);
        });
    }

    /**
     * Runs the work on the client's context for each subscription, and emits the result on the subscriber's context.
     */
    public <T> Uni<T> uni(Supplier<Future<T>> work) {
        return CallScope.watch(
                Uni.createFrom().deferred(() -> uni(caller(), () -> work.get().onFailure(ClientTrouble::classify))));
    }

    public <T> Uni<T> uni(Context caller, Supplier<Future<T>> work) {
        return Uni.createFrom()
                .emitter(emitter -> own.runOnContext(go -> Future.succeededFuture()
                        .compose(any -> work.get())
                        .onComplete(done -> caller.runOnContext(back -> {
                            if (done.succeeded()) {
                                emitter.complete(done.result());
                            } else {
                                emitter.fail(done.cause());
                            }
                        }))));
    }

    /** Like {@link #uni(Supplier)}, but starts the work at once. */
    public <T> Future<T> call(Supplier<Future<T>> work) {
        Context caller = caller();
        Promise<T> done = Promise.promise();
        own.runOnContext(go -> Future.succeededFuture()
                .compose(any -> work.get())
                .onComplete(outcome -> caller.runOnContext(back -> done.handle(outcome))));
        return done.future();
    }
}
