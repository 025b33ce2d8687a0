// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import io.smallrye.mutiny.subscription.UniEmitter;
import io.tailrace.client.internal.consume.GroupMember;
import io.tailrace.client.internal.transaction.Transactor.Transaction;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CancellationException;

/** The state of one open transaction of a {@link TransactedRun}. It runs only on the subscriber's context. */
final class RunTransaction {

    /**
     * The maximum size of one transaction's output records, which are kept in memory to be written again after an
     * abort.
     */
    private static final long MAX_BYTES = 32 << 20;

    final Transaction txn;
    final Backlog.Admission admission;
    final TransactionPace pace;

    /** The calls of the application's work that have started in this transaction and are not done. */
    final Set<WorkCall> started = new HashSet<>();

    private final UniEmitter<? super Void> outcome;
    private final long startNanos = System.nanoTime();
    private long progressNanos = startNanos;
    private long bytes;
    private int writesInFlight;
    private boolean isEnding;
    private boolean isAbortPlanned;

    RunTransaction(
            Transaction txn, UniEmitter<? super Void> outcome, Backlog.Admission admission, TransactionPace pace) {
        this.txn = txn;
        this.outcome = outcome;
        this.admission = admission;
        this.pace = pace;
    }

    boolean isOpen() {
        return !isEnding && txn.isOpen();
    }

    long ageNanos() {
        return System.nanoTime() - startNanos;
    }

    void sealIfFull() {
        admission.isSealed |= ageNanos() > pace.fillNanos() || bytes > MAX_BYTES;
    }

    void writeStarted(int sizeBytes) {
        writesInFlight++;
        bytes += sizeBytes;
    }

    void writeEnded() {
        writesInFlight--;
        progress();
    }

    void progress() {
        progressNanos = System.nanoTime();
    }

    /**
     * Returns true if the transaction has waited too long for the application's work. Waiting for a broker does not
     * count.
     */
    boolean isStalled() {
        return admission.isSealed && writesInFlight == 0 && System.nanoTime() - progressNanos > pace.stallNanos();
    }

    /** Commits the finished tasks of all backlogs. */
    void commit(GroupMember member, Collection<Backlog> backlogs) {
        for (Backlog backlog : backlogs) {

            for (Backlog.Task task : backlog.finished()) {
                task.records.forEach(
                        record -> txn.offsets().add(member, backlog.ledger, backlog.partition, record.offset()));
            }
        }
        isEnding = true;
        outcome.complete(null);
    }

    /** Aborts the transaction after a broker's error. */
    void fail(Throwable cause) {
        isEnding = true;
        outcome.fail(cause);
    }

    /** Aborts the transaction because it has writes that must not be committed. */
    void abort() {
        if (isOpen()) {
            isAbortPlanned = true;
            fail(new CancellationException("the transaction was aborted"));
        }
    }

    boolean isAbortPlanned() {
        return isAbortPlanned;
    }
}
