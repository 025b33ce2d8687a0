// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.tailrace.client.ClientHealth.Reading;
import io.tailrace.client.internal.runtime.ClientTrouble;
import io.tailrace.client.internal.runtime.Retries;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The open parts of a client, and the order in which they close: members of groups, readers, other operations, writers.
 * Each kind may use the later ones, which stay available until their turn. It runs only on the client's context.
 */
public final class Lifecycle {

    /** An open stream, operation or writer. */
    public interface Part {

        /** Starts no new work, and completes when the running work has finished. */
        Future<Void> finish();

        /** Stops at once. Remaining work fails with the cause. Completes when the brokers have been notified. */
        Future<Void> stop(Throwable cause);

        /**
         * Like {@link #stop}, when Vert.x closes. An endless stream completes normally, since a redeployment is no
         * failure.
         */
        default Future<Void> stopWithVertx(Throwable cause) {
            return stop(cause);
        }

        /** Returns the partitions that this stream reads. Their lag is not filled in, because that needs a request. */
        default List<Reading> reading() {
            return List.of();
        }

        /** Completes the partitions for which {@link #reading} has no position. The result succeeds within the timeout. */
        default Future<List<Reading>> readingWithLag(Duration timeout) {
            return Future.succeededFuture(List.of());
        }

        /** Describes the work of this stream that makes no progress. The result succeeds within the timeout. */
        default Future<List<String>> stalls(Duration timeout) {
            return Future.succeededFuture(List.of());
        }

        /** Returns true while {@link #reading} lacks partitions that this stream is about to read. */
        default boolean isStarting() {
            return unjoinedGroup() != null;
        }

        /** Returns the group that this part is trying to join, or null. */
        default @Nullable String unjoinedGroup() {
            return null;
        }
    }

    /**
     * A stream that has ended with a failure.
     *
     * @param subject names the stream in the client's health
     */
    public record Failure(@Nullable String group, String subject, String reason) {

        public Failure(String group, String reason) {
            this(group, "group " + group, reason);
        }

        /** Returns the failure of a stream without a group. */
        public static Failure of(String subject, String reason) {
            return new Failure(null, subject, reason);
        }
    }

    private static final Duration LEAVE_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_FAILURES = 100;

    private final Vertx vertx;
    private final Brokers brokers;
    private final Set<Part> streams = new LinkedHashSet<>();

    /** The streams that are members of groups. */
    private final Set<Part> members = new LinkedHashSet<>();

    private final Set<Part> operations = new LinkedHashSet<>();
    private final Set<Part> writers = new LinkedHashSet<>();

    /** For each stream whose subscriber runs on another Vert.x instance, the task that removes its close hook there. */
    private final Map<Part, Runnable> unhook = new HashMap<>();

    /** The latest failures, by the group and subscription of their streams. */
    private final Map<Object, Failure> failures = new LinkedHashMap<>();

    private @Nullable Throwable membersRefused;
    private @Nullable Throwable streamsRefused;
    private @Nullable Throwable operationsRefused;
    private @Nullable Throwable recordsRefused;
    private @Nullable Future<Void> closed;

    public Lifecycle(Vertx vertx, Brokers brokers) {
        this.vertx = vertx;
        this.brokers = brokers;
    }

    /**
     * Registers a reader. Fails if a closing client has left its groups.
     *
     * @param user the subscriber's context. If it belongs to another Vert.x instance, the stream ends when either
     *     instance closes
     */
    public Future<Void> open(Part stream, Context user) {
        if (streamsRefused != null) {
            return Future.failedFuture(streamsRefused);
        }
        streams.add(stream);
        Context own = vertx.getOrCreateContext();
        if (!user.owner().equals(own.owner())) {
            unhook.put(
                    stream,
                    VertxInternals.of(user.owner())
                            .beforeClose(done -> own.runOnContext(
                                    go -> stream.stopWithVertx(vertxIsClosed()).onComplete(stopped -> done.run()))));
        }
        return Future.succeededFuture();
    }

    /** Like {@link #open}, for a member of a group. Fails if the client is closing. */
    public Future<Void> join(Part member, Context user) {
        if (membersRefused != null) {
            return Future.failedFuture(membersRefused);
        }
        members.add(member);
        return open(member, user);
    }

    /** Registers an operation until {@code end} completes, or stops it if it is too late for new ones. */
    void runsUntil(Part operation, Future<?> end) {
        if (operationsRefused != null) {
            var unused = operation.stop(operationsRefused);
        } else {
            operations.add(operation);
            end.onComplete(done -> operations.remove(operation));
        }
    }

    public void ended(Part stream) {
        members.remove(stream);
        streams.remove(stream);
        Runnable hook = unhook.remove(stream);
        if (hook != null) {
            hook.run();
        }
    }

    /** Keeps a failure until {@link #restarted} is called with the same subscription. A closing client keeps none. */
    public void failed(Object subscription, Failure failure) {
        if (membersRefused == null) {
            failures.put(subscription, failure);
            if (failures.size() > MAX_FAILURES) {
                failures.remove(failures.keySet().iterator().next());
            }
        }
    }

    public void restarted(Object subscription) {
        failures.remove(subscription);
    }

    public List<Failure> failures() {
        return List.copyOf(failures.values());
    }

    /** Returns the reason why the client rejects new records, or null while it accepts them. */
    @Nullable
    public Throwable recordsRefused() {
        return recordsRefused;
    }

    /** Completes after the time. Fails instead if the client is closing. */
    public Future<Void> pause(long ms) {
        return membersRefused != null
                ? Future.failedFuture(membersRefused)
                : Future.future(over -> vertx.setTimer(ms, due -> over.complete()));
    }

    public List<Reading> reading() {
        return streams.stream().flatMap(stream -> stream.reading().stream()).toList();
    }

    public Future<List<Reading>> readingWithLag(Duration timeout) {
        List<Future<List<Reading>>> all =
                streams.stream().map(stream -> stream.readingWithLag(timeout)).toList();
        return Future.all(all)
                .map(done -> all.stream().flatMap(one -> one.result().stream()).toList());
    }

    public Future<List<String>> stalls(Duration timeout) {
        List<Future<List<String>>> all =
                streams.stream().map(stream -> stream.stalls(timeout)).toList();
        return Future.all(all).map(done -> all.stream()
                .flatMap(one -> one.result().stream())
                .sorted()
                .toList());
    }

    public void isWriting(Part writer) {
        writers.add(writer);
    }

    /**
     * Registers a writer until {@code end} completes, so that closing the client stops it. If the client is closed
     * already, the writer is stopped at once.
     */
    public void writesUntil(Part writer, Future<?> end) {
        isWriting(writer);
        end.onComplete(done -> isIdle(writer));
        if (recordsRefused != null) {
            var unused = writer.stop(recordsRefused);
        }
    }

    public void isIdle(Part writer) {
        writers.remove(writer);
    }

    /**
     * @param timeout how long running work may take to finish; zero stops it at once. Members leave their groups in any
     *     case, and get a few seconds for that if the timeout is zero
     */
    public Future<Void> close(Duration timeout) {
        return close(timeout, new IllegalStateException("the client is closed"), Part::stop);
    }

    /**
     * Ends the members of groups as a graceful close does, and leaves the client open. If their work outlasts the timeout, they
     * are stopped, and the result fails.
     */
    public Future<Void> leaveGroups(Duration timeout) {
        Set<Part> chosen = new LinkedHashSet<>(members);
        return Retries.within(vertx, timeout, all(chosen, Part::finish)).recover(late -> {
            chosen.retainAll(streams);
            return Retries.within(vertx, LEAVE_TIMEOUT, all(chosen, stream -> stream.stop(late)))
                    .transform(stopped -> Future.failedFuture(late));
        });
    }

    /** Closes the client because Vert.x is closing, or the verticle that created the client is undeployed. */
    public Future<Void> closeWithVertx() {
        return close(Duration.ZERO, vertxIsClosed(), Part::stopWithVertx);
    }

    private Future<Void> close(Duration timeout, Throwable cause, BiFunction<Part, Throwable, Future<Void>> stop) {
        if (closed == null) {
            membersRefused = ClientTrouble.mark(cause);
            boolean isGraceful = timeout.compareTo(Duration.ZERO) > 0;
            Duration toLeave = isGraceful && timeout.dividedBy(4).compareTo(LEAVE_TIMEOUT) < 0
                    ? timeout.dividedBy(4)
                    : LEAVE_TIMEOUT;
            Future<Void> finished = isGraceful
                    ? Retries.within(vertx, timeout.minus(toLeave), finishInOrder(cause))
                    : Future.succeededFuture();
            closed = finished.transform(late -> {
                        streamsRefused = cause;
                        operationsRefused = cause;
                        recordsRefused = cause;
                        Future<?> written = Future.join(
                                all(writers, writer -> writer.stop(cause)),
                                all(operations, operation -> operation.stop(cause)));
                        return Retries.within(
                                vertx,
                                toLeave,
                                Future.join(written, all(streams, stream -> stop.apply(stream, cause))));
                    })
                    .transform(stopped -> brokers.end(cause));
        }
        return closed;
    }

    private Future<Void> finishInOrder(Throwable cause) {
        return all(members, Part::finish)
                .eventually(() -> {
                    streamsRefused = cause;
                    Set<Part> readers = new LinkedHashSet<>(streams);
                    readers.removeAll(members);
                    return recordsRefused == null ? all(readers, Part::finish) : Future.<Void>succeededFuture();
                })
                .eventually(() -> {
                    operationsRefused = cause;
                    // Lingering records go out now, because a slow operation may use up the time.
                    var unused = all(writers, Part::finish);
                    return all(operations, Part::finish);
                })
                .eventually(() -> {
                    // A writer that lingers first takes the records that were sent before the close.
                    Future<Void> written = all(writers, Part::finish);
                    recordsRefused = cause;
                    return written;
                });
    }

    private static Throwable vertxIsClosed() {
        return new IllegalStateException("Vert.x is closed");
    }

    private static Future<Void> all(Set<Part> parts, Function<Part, Future<Void>> end) {
        // A part throws if its subscriber's Vert.x is closed. The others must still end.
        return Future.join(List.copyOf(parts).stream()
                        .map(part -> Future.succeededFuture(part).compose(end))
                        .toList())
                .mapEmpty();
    }

    public boolean isAnyStarting() {
        return streams.stream().anyMatch(Part::isStarting);
    }

    public Set<String> unjoinedGroups() {
        return streams.stream()
                .map(Part::unjoinedGroup)
                .filter(Objects::nonNull)
                .collect(Collectors.toUnmodifiableSet());
    }
}
