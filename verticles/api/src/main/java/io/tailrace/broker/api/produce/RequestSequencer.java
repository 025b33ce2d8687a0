// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.vertx.core.Future;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Has steps of requests that came by one connection follow each other, where some of them take longer than others: else the second request could overtake the first. Any thread; one connection's requests
 * come by one.
 */
final class InTurn {

    /** By connection: the step that came last, until it is done. */
    private final Map<Long, Future<?>> last = new ConcurrentHashMap<>();

    /** Begins the step when all before it are done, however they ended. */
    <T> Future<T> run(long connectionId, Supplier<Future<T>> step) {
        Future<?> before = last.get(connectionId);
        Future<T> mine = before == null ? step.get() : before.transform(ended -> step.get());
        last.put(connectionId, mine);
        mine.onComplete(ended -> last.remove(connectionId, mine));
        return mine;
    }
}
