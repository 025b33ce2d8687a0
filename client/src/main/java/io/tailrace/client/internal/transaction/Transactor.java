// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.transaction;

import io.tailrace.client.internal.net.Lifecycle;
import io.tailrace.client.internal.produce.Outgoing;
import io.tailrace.client.internal.produce.Writer;
import io.tailrace.client.internal.runtime.Retries;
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
public final class Transactor implements Lifecycle.Part {

    private enum Phase {
        OPEN,
        COMMITTING,
        OVER
    }

    /** One transaction. */
    public final class Transaction {

        private final TransactedOffsets offsets = new TransactedOffsets();
        private final Deque<Map.Entry<Outgoing, Promise<Void>>> waitingForRoom = new ArrayDeque<>();
        private final Promise<Void> overdue = Promise.promise();
        private final long timer = vertx.setTimer(
                timeout.toMillis(),
                late -> overdue.fail(
                        new TimeoutException("the transaction is aborted: it took more than " + timeout.toMillis()
                                + " ms. If the brokers are reachable, raise the timeout of withTransactions")));
        private volatile Phase phase = Phase.OPEN;
        private volatile @Nullable Throwable failure;

        /** Returns a future that fails when the transaction times out. */
        Future<Void> overdue() {
            return overdue.future();
        }

        /** Returns the transaction's offsets. This method and the next three are thread-safe. */
        public TransactedOffsets offsets() {
            return offsets;
        }

        public boolean isOpen() {
            return phase == Phase.OPEN;
        }

        /** Returns the failure that prevents a commit, or null. */
        @Nullable
        Throwable failure() {
            return failure;
        }

        /** Returns the transaction timeout. */
        public Duration timeout() {
            return timeout;
        }

        /** Writes a record. If the write fails, the transaction can no longer commit. */
        public Future<RecordMetadata> write(Outgoing record) {
            return phase != Phase.OPEN
                    ? Future.failedFuture(new IllegalStateException("the transaction has ended"))
                    : writer.writeOne(record)
                            .recover(cause -> Future.failedFuture(session.abortable(cause)))
                            .onFailure(cause -> failure = failure == null ? cause : failure);
        }

        /** Like {@link #write}, but waits while the writer's buffer is full. Records keep their order. */
        public Future<RecordMetadata> writeWhenThereIsRoom(Outgoing record) {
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

    private static final Logger log = LoggerFactory.getLogger("io.tailrace.client.Transactor");

    /**
     * How long an abort waits for the coordinator. If that does not respond, it aborts the transaction itself at the
     * transaction timeout.
     */
    private static final Duration ABORT_TIMEOUT = Duration.ofSeconds(5);

    private final Vertx vertx;
    private final Lifecycle lifecycle;
    private final TransactionSession session;
    private final Duration timeout;
    private final Supplier<Writer> writers;
    private final Deque<Promise<Void>> queue = new ArrayDeque<>();
    private final List<Promise<Void>> waitingForAll = new ArrayList<>();
    private Writer writer;
    private @Nullable Transaction current;
    private boolean isBusy;

    public Transactor(
            Vertx vertx, Lifecycle lifecycle, TransactionSession session, Duration timeout, Supplier<Writer> writers) {
        this.vertx = vertx;
        this.lifecycle = lifecycle;
        this.session = session;
        this.timeout = timeout;
        this.writers = writers;
        this.writer = writers.get();
    }

    /** Starts a transaction after all earlier ones have ended. */
    Future<Transaction> begin() {
        Throwable refusal = lifecycle.recordsRefused();
        if (refusal != null) {
            return Future.failedFuture(refusal);
        }
        Promise<Void> txn = Promise.promise();
        if (isBusy) {
            queue.add(txn);
        } else {
            isBusy = true;
            lifecycle.isWriting(this);
            txn.complete();
        }
        return txn.future()
                .compose(mine -> session.ready().onFailure(failure -> next()))
                .map(ready -> {
                    current = new Transaction();
                    return current;
                });
    }

    /** Commits the transaction's records and offsets. If this fails, the caller must abort it. */
    Future<Void> commit(Transaction txn) {
        if (txn.phase != Phase.OPEN) {
            return Future.failedFuture(new IllegalStateException("the transaction has ended"));
        }
        txn.phase = Phase.COMMITTING;
        return writer.finish()
                .compose(written -> txn.failure != null ? Future.failedFuture(txn.failure) : Future.succeededFuture())
                .compose(written -> txn.offsets.commit(session))
                .compose(prepared -> session.commit().onFailure(unknown -> txn.offsets.doubt()))
                .recover(failure -> Future.failedFuture(session.abortable(failure)))
                .onSuccess(committed -> {
                    txn.offsets.committed();
                    writer.identifyAgain();
                    over(txn);
                })
                .onFailure(failure -> txn.phase = Phase.OPEN);
    }

    /** Aborts the transaction, so read_committed consumers never see its records. A commit that has started is left to finish. */
    Future<Void> abort(Transaction txn, Throwable cause) {
        if (txn.phase != Phase.OPEN) {
            return Future.succeededFuture();
        }
        txn.phase = Phase.OVER;
        txn.offsets.aborted();
        writer.stop(cause); // fails the unsent records; the next transaction gets a new writer
        writer = writers.get();
        return Retries.within(vertx, ABORT_TIMEOUT, session.abort())
                .recover(failure -> {
                    log.warn(
                            "could not notify brokers that a transaction of {} is aborted: {}",
                            session.transactionalId(),
                            failure.toString());
                    return Future.succeededFuture();
                })
                .onComplete(done -> over(txn));
    }

    /**
     * Aborts the transaction, and fails with the cause, or with a {@code ProducerFencedException} if the abort reveals
     * a newer producer with the same transactional id.
     */
    <T> Future<T> fail(Transaction txn, Throwable cause) {
        return abort(txn, cause).compose(aborted -> Future.failedFuture(session.afterAbort(cause)));
    }

    private void over(Transaction txn) {
        txn.phase = Phase.OVER;
        vertx.cancelTimer(txn.timer);
        current = null;
        next();
    }

    private void next() {
        Promise<Void> first = queue.poll();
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
        List.copyOf(queue).forEach(waiting -> waiting.tryFail(cause));
        queue.clear();
        Transaction open = current;
        return open == null ? Future.succeededFuture() : abort(open, cause);
    }
}
