// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.jspecify.annotations.Nullable;

/** The one caller that waits for a value; it is answered once. It runs only on the client's context. */
final class Asker<T> {

    private @Nullable Promise<T> asked;

    boolean isWaiting() {
        return asked != null;
    }

    /** To be called again only when this has been answered. */
    Future<T> ask() {
        Promise<T> mine = Promise.promise();
        asked = mine;
        return mine.future();
    }

    /** @return false if no caller waits */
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

    /** The caller stops waiting. */
    void leave() {
        asked = null;
    }

    /** An answered caller may ask again at once. */
    private @Nullable Promise<T> take() {
        Promise<T> mine = asked;
        asked = null;
        return mine;
    }
}
