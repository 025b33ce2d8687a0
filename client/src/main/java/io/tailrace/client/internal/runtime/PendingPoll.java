// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.runtime;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.jspecify.annotations.Nullable;

/** Holds the single caller that waits for the next value. It runs only on the client's context. */
public final class PendingPoll<T> {

    private @Nullable Promise<T> promise;

    public boolean isWaiting() {
        return promise != null;
    }

    /** Returns a future of the next value. The previous future must have completed. */
    public Future<T> await() {
        Promise<T> current = Promise.promise();
        promise = current;
        return current.future();
    }

    /** Passes the value to the waiting caller. Returns false if there is none. */
    public boolean complete(T value) {
        Promise<T> current = take();
        if (current != null) {
            current.complete(value);
        }
        return current != null;
    }

    public void fail(Throwable cause) {
        Promise<T> current = take();
        if (current != null) {
            current.fail(cause);
        }
    }

    /** Forgets the waiting caller without completing its future. */
    public void cancel() {
        promise = null;
    }

    /** Clears the promise before it is completed, because its handler may wait again at once. */
    private @Nullable Promise<T> take() {
        Promise<T> current = promise;
        promise = null;
        return current;
    }
}
