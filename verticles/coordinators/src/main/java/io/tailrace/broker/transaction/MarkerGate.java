// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Delays the markers of this node's transactions briefly, so that a backup sees each transaction with all of its
 * markers or with none. Producers still get their responses to EndTxn. Thread-safe.
 */
public final class MarkerGate {

    /** The maximum time for which markers are held back for a backup. */
    private static final long MAX_HOLD_MS = 2_000;

    /**
     * A transaction whose markers have been in flight for longer counts as stuck. A backup does not wait for it,
     * because all other transactions would be held back meanwhile.
     */
    private static final long STUCK_NS = TimeUnit.SECONDS.toNanos(1);

    private record Hold(long id, long timerId, Promise<Set<TopicPartition>> quiet, List<Runnable> waiting) {}

    /** One transaction with markers in flight; compared by identity. */
    private static final class Writing {
        final long sinceNs = System.nanoTime();
        final Set<TopicPartition> pending;
        boolean isStuck;

        Writing(Set<TopicPartition> pending) {
            this.pending = pending;
        }
    }

    private final Vertx vertx;
    private final Set<Writing> inFlight = new LinkedHashSet<>();
    private @Nullable Hold hold;

    public MarkerGate(Vertx vertx) {
        this.vertx = vertx;
    }

    /**
     * Writes the markers of one transaction on the calling context: at once, or after {@link #release} if markers are
     * being held back.
     *
     * @param pending a concurrent set of the partitions that still lack their marker
     */
    <T> Future<T> pass(Set<TopicPartition> pending, Supplier<Future<T>> markers) {
        Writing now;
        synchronized (this) {
            if (hold != null) {
                Context caller = vertx.getOrCreateContext();
                Promise<T> written = Promise.promise();
                hold.waiting().add(() -> {
                    Writing later = begin(pending);
                    caller.runOnContext(released -> write(later, markers).onComplete(written));
                });
                return written.future();
            }
            now = begin(pending);
        }
        return write(now, markers);
    }

    private synchronized Writing begin(Set<TopicPartition> pending) {
        Writing writing = new Writing(pending);
        inFlight.add(writing);
        return writing;
    }

    private <T> Future<T> write(Writing writing, Supplier<Future<T>> markers) {
        return markers.get().onComplete(any -> end(writing));
    }

    private synchronized void end(Writing writing) {
        inFlight.remove(writing);
        completeIfQuiet();
    }

    private void completeIfQuiet() {
        if (hold != null && inFlight.stream().allMatch(it -> it.isStuck)) {
            hold.quiet()
                    .tryComplete(
                            inFlight.stream().flatMap(it -> it.pending.stream()).collect(Collectors.toSet()));
        }
    }

    /**
     * Starts holding back new markers, and ends any earlier hold. Completes, on any thread, when no markers are in
     * flight.
     *
     * @param skipsStuck true to ignore transactions whose markers are stuck, and to return the partitions that lack
     *     them; false to fail if there are any
     */
    public synchronized Future<Set<TopicPartition>> hold(long id, boolean skipsStuck) {
        if (hold != null) {
            release(hold.id());
        }
        long nowNs = System.nanoTime();
        inFlight.forEach(it -> it.isStuck = nowNs - it.sinceNs > STUCK_NS);
        if (!skipsStuck && inFlight.stream().anyMatch(it -> it.isStuck)) {
            return Future.failedFuture("a transaction cannot write its markers");
        }
        Promise<Set<TopicPartition>> quiet = Promise.promise();
        hold = new Hold(id, vertx.setTimer(MAX_HOLD_MS, late -> release(id)), quiet, new ArrayList<>());
        completeIfQuiet();
        return quiet.future();
    }

    /** Lets the markers that {@link #hold} has held back proceed. Returns false if that hold has already ended. */
    public synchronized boolean release(long id) {
        Hold ending = hold;
        if (ending == null || ending.id() != id) {
            return false;
        }
        hold = null;
        vertx.cancelTimer(ending.timerId());
        ending.waiting().forEach(Runnable::run);
        ending.quiet().tryFail("transactions did not finish their markers within " + MAX_HOLD_MS + " ms");
        return true;
    }
}
