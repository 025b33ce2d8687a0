// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the transactions of one producer in sequence, because a transactional id has at most one open transaction. It
 * runs only on the client's context.
 */
final class Transactor implements Lifecycle.Part {

    private enum Phase {
        OPEN,
        COMMITTING,
        OVER
    }

    /** One transaction. */
    final class Turn {

        private final TransactedOffsets offsets = new TransactedOffsets();
        private final Deque<Map.Entry<Outgoing, Promise<Void>>> waitingForRoom = new ArrayDeque<>();
        private final Promise<Void> overdue = Promise.promise();
        private final long timer = vertx.setTimer(
                longest.toMillis(),
                late -> overdue.fail(new TimeoutException("the transaction is aborted: it took more than "
                        + longest.toMillis() + " ms; withTransactions allows another time")));
        private volatile Phase phase = Phase.OPEN;
        private volatile @Nullable Throwable failure;

        /** Returns a future that fails when the transaction times out. */
        Future<Void> overdue() {
            return overdue.future();
        }

        /** Returns the transaction's offsets. This method and the next three are thread-safe. */
        TransactedOffsets offsets() {
            return offsets;
        }

        boolean isOpen() {
            return phase == Phase.OPEN;
        }

        /** Returns the failure that prevents a commit, or null. */
        @Nullable
        Throwable failure() {
            return failure;
        }

        /** Returns the transaction timeout. */
        Duration longest() {
            return longest;
        }

        /** Writes a record. If the write fails, the transaction can no longer commit. */
        Future<RecordMetadata> write(Outgoing record) {
            return phase != Phase.OPEN
                    ? Future.failedFuture(new IllegalStateException("the transaction has ended"))
                    : writer.writeOne(record)
                            .recover(cause -> Future.failedFuture(session.abortable(cause)))
                            .onFailure(cause -> failure = failure == null ? cause : failure);
        }

        /** Like {@link #write}, but waits while the writer's buffer is full. Records keep their order. */
        Future<RecordMetadata> writeWhenThereIsRoom(Outgoing record) {
            Promise<Void> room = Promise.promise();
            Future<RecordMetadata> written = room.future().compose(free -> write(record));
            waitingForRoom.add(Map.entry(record, room));
            if (waitingForRoom.size() == 1) {
                writeWaiting();
            }
            return written;
        }

        private void writeWaiting() {
            while (!waitingForRoom.isEmpty()) {
                if (isOpen() && !writer.hasRoomFor(waitingForRoom.element().getKey())) {
                    writer.whenThereIsRoom(this::writeWaiting);
                    return;
                }
                waitingForRoom.remove().getValue().complete();
            }
        }
    }

    private static final Logger log = LoggerFactory.getLogger(Transactor.class);

    /** How long an abort waits for the coordinator, which otherwise expires the transaction later. */
    private static final Duration ABORT = Duration.ofSeconds(5);

    private final Vertx vertx;
    private final Lifecycle lifecycle;
    private final TransactionSession session;
    private final Duration longest;
    private final Supplier<Writer> writers;
    private final Deque<Promise<Void>> line = new ArrayDeque<>();
    private final List<Promise<Void>> waitingForAll = new ArrayList<>();
    private Writer writer;
    private @Nullable Turn current;
    private boolean isBusy;

    Transactor(
            Vertx vertx, Lifecycle lifecycle, TransactionSession session, Duration longest, Supplier<Writer> writers) {
        this.vertx = vertx;
        this.lifecycle = lifecycle;
        this.session = session;
        this.longest = longest;
        this.writers = writers;
        this.writer = writers.get();
    }

    /** Starts a transaction after all earlier ones have ended. */
    Future<Turn> begin() {
        Throwable refusal = lifecycle.recordsRefused();
        if (refusal != null) {
            return Future.failedFuture(refusal);
        }
        Promise<Void> turn = Promise.promise();
        if (isBusy) {
            line.add(turn);
        } else {
            isBusy = true;
            lifecycle.isWriting(this);
            turn.complete();
        }
        return turn.future()
                .compose(mine -> session.ready().onFailure(failure -> next()))
                .map(ready -> {
                    current = new Turn();
                    return current;
                });
    }

    /** Commits the transaction's records and offsets. If this fails, the caller must abort it. */
    Future<Void> commit(Turn turn) {
        if (turn.phase != Phase.OPEN) {
            return Future.failedFuture(new IllegalStateException("the transaction has ended"));
        }
        turn.phase = Phase.COMMITTING;
        return writer.finish()
                .compose(written -> turn.failure != null ? Future.failedFuture(turn.failure) : Future.succeededFuture())
                .compose(written -> turn.offsets.commit(session))
                .compose(prepared -> session.commit().onFailure(unknown -> turn.offsets.doubt()))
                .recover(failure -> Future.failedFuture(session.abortable(failure)))
                .onSuccess(committed -> {
                    turn.offsets.committed();
                    writer.identifyAgain();
                    over(turn);
                })
                .onFailure(failure -> turn.phase = Phase.OPEN);
    }

    /** Aborts the transaction, so read_committed consumers never see its records. A commit that has started is left to finish. */
    Future<Void> abort(Turn turn, Throwable cause) {
        if (turn.phase != Phase.OPEN) {
            return Future.succeededFuture();
        }
        turn.phase = Phase.OVER;
        turn.offsets.aborted();
        writer.stop(cause); // fails the unsent records; the next transaction gets a new writer
        writer = writers.get();
        return Attempts.within(vertx, ABORT, session.abort())
                .recover(failure -> {
                    log.warn(
                            "could not notify brokers that a transaction of {} is aborted: {}",
                            session.transactionalId(),
                            failure.toString());
                    return Future.succeededFuture();
                })
                .onComplete(done -> over(turn));
    }

    /** Aborts the transaction, and fails with the cause, or with a {@code ProducerFencedException} if the abort finds a rival. */
    <T> Future<T> fail(Turn turn, Throwable cause) {
        return abort(turn, cause).compose(aborted -> Future.failedFuture(session.afterAbort(cause)));
    }

    private void over(Turn turn) {
        turn.phase = Phase.OVER;
        vertx.cancelTimer(turn.timer);
        current = null;
        next();
    }

    private void next() {
        Promise<Void> first = line.poll();
        if (first != null) {
            first.complete();
            return;
        }
        isBusy = false;
        lifecycle.isIdle(this);
        waitingForAll.forEach(Promise::tryComplete);
        waitingForAll.clear();
    }

    @Override
    public Future<Void> finish() {
        if (!isBusy) {
            return Future.succeededFuture();
        }
        Promise<Void> done = Promise.promise();
        waitingForAll.add(done);
        return done.future();
    }

    @Override
    public Future<Void> stop(Throwable cause) {
        List.copyOf(line).forEach(waiting -> waiting.tryFail(cause));
        line.clear();
        Turn open = current;
        return open == null ? Future.succeededFuture() : abort(open, cause);
    }
}
