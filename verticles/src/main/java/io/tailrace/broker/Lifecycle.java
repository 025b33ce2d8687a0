// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts components one after the other, and stops them in reverse order. Thread-safe. */
final class Lifecycle {

    private static final Logger LOG = LoggerFactory.getLogger(Lifecycle.class);

    /** The components whose start has begun, the latest first. */
    private final Deque<Component> started = new ArrayDeque<>();

    private boolean isStopping;

    /** Fails with the first component that fails. The caller must then call {@link #stop}. */
    Future<?> start(List<Component> components) {
        Future<?> previous = Future.succeededFuture();
        for (Component component : components) {
            previous = previous.compose(done -> begin(component)
                    ? component.start().get().<Void>mapEmpty()
                    : Future.failedFuture("the node stops before " + component.name() + " could start"));
        }
        return previous;
    }

    private synchronized boolean begin(Component component) {
        if (!isStopping) {
            started.addFirst(component);
        }
        return !isStopping;
    }

    /** Never fails: a component that fails to stop is logged, and the others still stop. */
    Future<Void> stop() {
        Future<Void> previous = Future.succeededFuture();
        for (Component component : takeStarted()) {
            previous = previous.compose(done -> component.stop().get().<Void>mapEmpty())
                    .onFailure(failure ->
                            LOG.warn("a part of the node did not stop cleanly: {}", component.name(), failure))
                    .otherwiseEmpty();
        }
        return previous;
    }

    private synchronized List<Component> takeStarted() {
        isStopping = true;
        List<Component> taken = List.copyOf(started);
        started.clear();
        return taken;
    }
}
