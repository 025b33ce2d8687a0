// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.jspecify.annotations.Nullable;

/** Holds the single caller that waits for the next value. It runs only on the client's context. */
final class Asker<T> {

    private @Nullable Promise<T> asked;

    boolean isWaiting() {
        return asked != null;
    }

    /** Returns a future of the next value. The previous future must have completed. */
    Future<T> ask() {
        Promise<T> mine = Promise.promise();
        asked = mine;
        return mine.future();
    }

    /** Passes the value to the waiting caller. Returns false if there is none. */
    boolean answer(T what) {
        Promise<T> mine = take();
        if (mine != null) {
            mine.complete(what);
        }
        return mine != null;
    }

    void fail(Throwable cause) {
        Promise<T> mine = take();
        if (mine != null) {
            mine.fail(cause);
        }
    }

    /** Forgets the waiting caller without completing its future. */
    void leave() {
        asked = null;
    }

    /** Clears the promise before it is completed, because its handler may wait again at once. */
    private @Nullable Promise<T> take() {
        Promise<T> mine = asked;
        asked = null;
        return mine;
    }
}
