// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.vertx.core.Future;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Runs the asynchronous steps of one connection's requests in order, so that a fast request cannot overtake a slow one.
 * Thread-safe, provided that each connection uses one thread.
 */
final class RequestSequencer {

    /** The last unfinished step of each connection. */
    private final Map<Long, Future<?>> last = new ConcurrentHashMap<>();

    /** Runs the step after all earlier steps of this connection have succeeded or failed. */
    <T> Future<T> run(long connectionId, Supplier<Future<T>> step) {
        Future<?> before = last.get(connectionId);
        Future<T> mine = before == null ? step.get() : before.transform(ended -> step.get());
        if (!mine.isComplete()) {
            last.put(connectionId, mine);
            mine.onComplete(ended -> last.remove(connectionId, mine));
        }
        return mine;
    }
}
