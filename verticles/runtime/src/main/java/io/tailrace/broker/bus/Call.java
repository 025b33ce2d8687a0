// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.bus;

import io.vertx.core.Promise;
import io.vertx.core.internal.ContextInternal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A request on the local event bus, with the promise for its reply. It is passed by reference. The receiver replies
 * through {@link Replies}.
 *
 * @param <Q> the sealed family of the request
 */
public final class Call<Q> {

    private final Q request;
    private final ContextInternal caller;
    private final AtomicInteger inFlight;

    /** Bound to the caller's context: without a context, Vert.x drops the exceptions of listeners. */
    private final Promise<Object> answer;

    /** Set by the receiver, and read on the caller's context after the hand-over. */
    private @Nullable Object reply;

    private @Nullable Throwable failure;

    /** The next call in the same message; see {@link Bus#batch}. */
    private @Nullable Call<Q> next;

    Call(Q request, ContextInternal caller, AtomicInteger inFlight) {
        this.request = request;
        this.caller = caller;
        this.inFlight = inFlight;
        this.answer = caller.promise();
    }

    public Q request() {
        return request;
    }

    ContextInternal caller() {
        return caller;
    }

    Promise<Object> answer() {
        return answer;
    }

    /** Links the calls in their order, and returns the first. Only that one is sent on the event bus. */
    static <Q> Call<Q> link(List<Call<Q>> calls) {
        for (int i = 1; i < calls.size(); i++) {
            calls.get(i - 1).next = calls.get(i);
        }
        return calls.getFirst();
    }

    /** Returns the next call in the same message, and unlinks it, so that a waiting call retains no other. */
    @Nullable
    Call<Q> takeNext() {
        Call<Q> taken = next;
        next = null;
        return taken;
    }

    /** Call this on the caller's context. */
    void fail(Throwable cause) {
        if (answer.tryFail(cause)) {
            inFlight.decrementAndGet();
        }
    }

    /**
     * Collects the replies of one turn of a shard. They leave together, in one task for each calling context. Only the shard's thread uses
     * it.
     */
    public static final class Replies {

        private List<Call<?>> decided = new ArrayList<>();

        /** Replies to a call. Call this once per call; the next {@link #flush} sends the reply. */
        public void reply(Call<?> call, Object outcome) {
            call.reply = outcome;
            decided.add(call);
        }

        /** Fails a call. This is for bugs; expected errors are part of a reply. */
        public void fail(Call<?> call, Throwable cause) {
            call.failure = cause;
            decided.add(call);
        }

        /** Returns true if no reply waits for {@link #flush}. */
        public boolean isEmpty() {
            return decided.isEmpty();
        }

        /** Sends the collected replies. Replies to a context that has closed are dropped. */
        public void flush() {
            while (!decided.isEmpty()) {
                List<Call<?>> batch = decided;
                decided = new ArrayList<>();
                ContextInternal caller = batch.get(0).caller;
                batch.removeIf(call -> call.caller != caller && decided.add(call));
                // Not execute(): a worker thread would run without its context, and get a new one for its next call.
                try {
                    caller.emit(batch, Replies::deliver);
                } catch (RejectedExecutionException closed) {
                    batch.forEach(call -> call.inFlight.decrementAndGet());
                }
            }
        }

        /** Runs on the caller's context. A call that has failed before stays failed. */
        private static void deliver(List<Call<?>> calls) {
            for (Call<?> call : calls) {
                if (call.failure == null ? call.answer.tryComplete(call.reply) : call.answer.tryFail(call.failure)) {
                    call.inFlight.decrementAndGet();
                }
            }
        }
    }
}
