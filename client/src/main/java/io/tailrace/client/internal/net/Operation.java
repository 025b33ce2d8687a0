// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.internal.runtime.Bridge;
import io.tailrace.client.internal.runtime.CallScope;
import io.tailrace.client.internal.runtime.ClientTrouble;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One subscription to a public operation. It tells the handler's call when it waits for brokers, and it starts no request
 * after its end. Thread-safe.
 */
public final class Operation implements CallScope.Member {

    private static final Throwable ENDED = new CancellationException("the operation has ended");

    private final Bridge bridge;
    private final Context caller;
    private final @Nullable CallScope scope;
    private final boolean isWrite;
    private final Promise<Void> ended = Promise.promise();
    private volatile java.util.function.Consumer<@Nullable Throwable> onWithdrawal = cause -> {};
    private volatile @Nullable Throwable refusal;
    private volatile long waitStartNanos;
    private volatile boolean isWaiting;
    private volatile boolean isInDoubt;

    Operation(Bridge bridge, @Nullable CallScope scope, boolean isWrite) {
        this.bridge = bridge;
        this.caller = bridge.caller();
        this.scope = scope;
        this.isWrite = isWrite;
    }

    /** @param withdrawal ends the subscription, as {@link #withdraw} describes */
    void begin(java.util.function.Consumer<@Nullable Throwable> withdrawal) {
        onWithdrawal = withdrawal;
        Throwable refused = scope == null ? null : scope.add(this);
        if (refused != null) {
            withdraw(refused);
        }
    }

    /** Returns the context of the subscriber. */
    public Context caller() {
        return caller;
    }

    /** Runs the application's code on the subscriber's context, as a part of its call. */
    public void runOnCaller(Runnable code) {
        caller.runOnContext(there -> CallScope.run(scope, code));
    }

    /** Runs a step that waits for brokers. The steps of an operation run one at a time, on the client's context. */
    public <T> Uni<T> request(Supplier<Future<T>> work) {
        return step(() -> {
            setWaiting(true);
            return work.get().andThen(done -> {
                setWaiting(false);
                if (done.failed()) {
                    ClientTrouble.classify(done.cause());
                }
            });
        });
    }

    /** Like {@link #request}, for a step whose duration or failure may be due to an application. */
    public <T> Uni<T> step(Supplier<Future<T>> work) {
        Uni<T> result = bridge.uni(caller, () -> unlessEnded(work));
        return scope == null ? result : result.emitOn(signal -> CallScope.run(scope, signal));
    }

    /** Starts the work, or fails if the operation has ended. */
    public <T> Future<T> unlessEnded(Supplier<Future<T>> work) {
        Throwable cause = refusal;
        return cause == null ? work.get() : Future.failedFuture(cause);
    }

    /**
     * Must be called just before a request goes to a broker.
     *
     * @throws CancellationException if the operation has ended
     */
    public void beforeSend() {
        if (refusal != null) {
            throw new CancellationException("the operation has ended");
        }
        sent();
    }

    /** Notes that a broker may have received a part of this operation. */
    public void sent() {
        if (isWrite && !isInDoubt) {
            isInDoubt = true;
        }
    }

    /** Ends the current wait for brokers, and with true begins another. */
    public void setWaiting(boolean waits) {
        if (scope != null) {
            scope.waited(waitNanos());
            waitStartNanos = System.nanoTime();
            isWaiting = waits;
        }
    }

    @Override
    public long waitNanos() {
        return isWaiting ? System.nanoTime() - waitStartNanos : 0;
    }

    @Override
    public boolean isInDoubt() {
        return isInDoubt;
    }

    @Override
    public void withdraw(@Nullable Throwable cause) {
        // The subscription ends first. Otherwise it could see the failure of a step that is refused.
        onWithdrawal.accept(cause);
        refusal = cause == null ? ENDED : cause;
    }

    /** Must be called when the subscription has ended, in any way. */
    public void end() {
        refusal = ENDED;
        if (scope != null) {
            scope.remove(this, true);
        }
        bridge.own().runOnContext(here -> ended.tryComplete());
    }

    /** Completes on the client's context after {@link #end}. */
    Future<Void> ended() {
        return ended.future();
    }
}
