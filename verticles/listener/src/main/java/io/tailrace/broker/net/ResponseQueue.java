// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Puts responses back into the order of their requests. Kafka's protocol promises that order, but handlers finish in any order.
 *
 * <p>Pure; one event loop.
 *
 * @param <R> a request in flight
 */
final class ResponseQueue<R> {

    private final ArrayDeque<R> inFlight = new ArrayDeque<>();
    private final Predicate<R> finished;

    /** @param finished returns true if the response of a request is ready */
    ResponseQueue(Predicate<R> finished) {
        this.finished = finished;
    }

    /** Adds a started request. Responses are sent in the order of these calls. */
    void add(R request) {
        inFlight.add(request);
    }

    /** Removes the finished requests at the head of the queue, and passes them to {@code out} in order. */
    void drainTo(Consumer<R> out) {
        for (R head = inFlight.peek(); head != null && finished.test(head); head = inFlight.peek()) {
            inFlight.remove();
            out.accept(head);
        }
    }

    /** Removes all requests, finished or not, because the connection has closed. */
    void abandon(Consumer<R> out) {
        for (R head = inFlight.poll(); head != null; head = inFlight.poll()) {
            out.accept(head);
        }
    }

    /** Visits all requests in flight, in order. */
    void forEach(Consumer<R> look) {
        inFlight.forEach(look);
    }

    /** Returns the sum of a value over all requests in flight. */
    long sum(ToLongFunction<R> value) {
        long sum = 0;
        for (R request : inFlight) {
            sum += value.applyAsLong(request);
        }
        return sum;
    }

    /** Returns the oldest request; there must be one. */
    R first() {
        return inFlight.element();
    }

    int size() {
        return inFlight.size();
    }
}
