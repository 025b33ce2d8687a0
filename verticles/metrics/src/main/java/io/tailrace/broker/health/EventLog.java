// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.health;

import io.tailrace.protocol.health.ClusterEvent;
import io.tailrace.protocol.health.EventHistory;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps a node's newest events in memory, stores them, and logs a line for each. No caller waits for a disk, and the
 * log and the file do not wait for each other, because a hanging disk is itself an event. Thread-safe.
 */
final class EventLog {

    private static final Logger LOG = LoggerFactory.getLogger(EventLog.class);

    private record Line(Level level, String text) {}

    private final Context context;
    private final EventFile file;
    private final Deque<ClusterEvent> events = new ArrayDeque<>();
    private final Backlog<Line> unlogged = new Backlog<>(EventLog::log);
    private final Backlog<ClusterEvent> unstored = new Backlog<>(this::store);

    private volatile boolean isFailing;

    /** Hands items to a worker, one batch at a time. While the worker hangs, only the newest items wait. */
    private final class Backlog<T> {

        private final Consumer<List<T>> work;
        private final Deque<T> waiting = new ArrayDeque<>();
        private Future<?> done = Future.succeededFuture();

        Backlog(Consumer<List<T>> work) {
            this.work = work;
        }

        void add(T item) {
            boolean isScheduled = !waiting.isEmpty();
            addBounded(waiting, item);
            if (!isScheduled) {
                done = done.transform(any -> context.executeBlocking(this::run, false))
                        .onFailure(failure -> LOG.error("could not record events", failure));
            }
        }

        private int run() {
            List<T> batch;
            synchronized (EventLog.this) {
                batch = List.copyOf(waiting);
                waiting.clear();
            }
            work.accept(batch);
            return batch.size();
        }
    }

    EventLog(Context context, Path directory) {
        this.context = context;
        this.file = new EventFile(directory);
    }

    /** Loads the events of earlier runs. Call this before {@link #add}. Never fails. */
    Future<?> load() {
        return context.executeBlocking(file::read, false)
                .onSuccess(this::restore)
                .onFailure(failure -> LOG.warn("the history of events begins anew: {}", failure.toString()))
                .otherwiseEmpty();
    }

    private synchronized void restore(List<ClusterEvent> stored) {
        stored.forEach(event -> addBounded(events, event));
    }

    synchronized void add(ClusterEvent event, Level level) {
        addBounded(events, event);
        unlogged.add(new Line(level, event.message()));
        unstored.add(event);
    }

    private static <T> void addBounded(Deque<T> queue, T item) {
        queue.add(item);
        if (queue.size() > EventHistory.MAX_EVENTS) {
            queue.removeFirst();
        }
    }

    /** Returns the events that were recorded last, in that order. */
    synchronized List<ClusterEvent> newest(int limit) {
        return events.stream().skip(Math.max(0, events.size() - limit)).toList();
    }

    /** Completes when all events so far are logged and stored, or have failed to. */
    synchronized Future<?> drained() {
        return Future.join(unlogged.done, unstored.done).otherwiseEmpty();
    }

    private static void log(List<Line> lines) {
        lines.forEach(line -> LOG.atLevel(line.level).log("{}", line.text));
    }

    private void store(List<ClusterEvent> added) {
        try {
            file.write(added, beforeWaiting());
            isFailing = false;
        } catch (IOException failure) {
            if (!isFailing) {
                LOG.warn("events stay in memory until they can be stored: {}", failure.toString());
            }
            isFailing = true;
        }
    }

    /** Returns all events except those of the next batch, which would otherwise be stored twice. */
    private synchronized List<ClusterEvent> beforeWaiting() {
        return events.stream().limit(events.size() - unstored.waiting.size()).toList();
    }
}
