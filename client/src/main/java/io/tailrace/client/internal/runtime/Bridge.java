// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Turns futures on the client's context into {@code Uni}s on the subscriber's context. Subscribers without a context get results
 * on a separate one, so that their work delays no connection.
 */
public final class Bridge {

    private record CancelledSend(long waitNanos) {}

    private final Context own;
    private final Context forOthers;
    private final Traces traces;
    private final Map<Thread, BlockingCaller> blockingCallers = new ConcurrentHashMap<>();
    private volatile CancelledSend lastCancelled = new CancelledSend(0);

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
        BlockingCaller blocking = blockingCaller();
        return blocking == null ? forOthers : blocking.context;
    }

    private @Nullable BlockingCaller blockingCaller() {
        return blockingCallers.isEmpty() ? null : blockingCallers.get(Thread.currentThread());
    }

    /** Notes that the current thread has subscribed to a send. */
    public void sendStarted(BlockingCaller.Send send) {
        BlockingCaller blocking = blockingCaller();
        if (blocking != null) {
            blocking.latestSend = send;
        }
    }

    /** Registers the current thread as this caller, and returns the task that undoes that. */
    public Runnable register(BlockingCaller caller) {
        Thread thread = Thread.currentThread();
        blockingCallers.put(thread, caller);
        return () -> blockingCallers.remove(thread);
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
        return Uni.createFrom().deferred(() -> uni(caller(), work));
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

    /** Notes that a subscriber has cancelled a send after waiting this long for it. */
    public void sendCancelled(long waitNanos) {
        lastCancelled = new CancelledSend(waitNanos);
    }

    /**
     * Cancels work, and returns how long it had been waiting for a send of this client, or 0. A send that another
     * thread cancels at the same moment may be counted too.
     */
    @SuppressWarnings("ReferenceEquality") // each cancellation has its own instance
    public long cancel(Cancellable work) {
        CancelledSend before = lastCancelled;
        work.cancel();
        CancelledSend after = lastCancelled;
        return after == before ? 0 : after.waitNanos();
    }
}
