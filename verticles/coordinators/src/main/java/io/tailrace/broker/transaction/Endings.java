// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import io.tailrace.broker.coordinator.HostedCoordinator;
import io.tailrace.cluster.transaction.Transaction;
import io.tailrace.cluster.transaction.TransactionAnswer;
import io.tailrace.cluster.transaction.TransactionMachine.Decided;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.tailrace.cluster.transaction.TransactionRequest.MarkersWritten;
import io.tailrace.cluster.transaction.TransactionRequest.TakeEnding;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes transactions whose commit or abort is decided: takes them from each coordinator, writes their markers, and
 * reports that back to the coordinator. In each leader epoch a transaction has at most one writer, because a repeated
 * marker could end the same producer's next transaction.
 */
final class Endings {

    private static final Logger LOG = LoggerFactory.getLogger(Endings.class);

    private static final long RETRY_BACKOFF_MS = 100;

    /**
     * A coordinator in one leader epoch. After a new epoch, even on the same node, all outstanding markers are written
     * again, which fences the writers of the old epoch.
     */
    private record Term(HostedCoordinator<TransactionRequest, TransactionAnswer, Decided> coordinator, int epoch) {

        boolean isCurrent() {
            return coordinator.leaderEpoch() == epoch;
        }
    }

    private final Vertx vertx;
    private final MarkerWriter markers;
    private final MarkerGate gate;
    private final Map<Term, Set<String>> inProgress = new HashMap<>();
    private final Set<HostedCoordinator<?, ?, ?>> polling = new HashSet<>();

    Endings(Vertx vertx, MarkerWriter markers, MarkerGate gate) {
        this.gate = gate;
        this.vertx = vertx;
        this.markers = markers;
    }

    /** Completes a coordinator's transactions for as long as it is active. */
    void serve(HostedCoordinator<TransactionRequest, TransactionAnswer, Decided> coordinator) {
        if (!coordinator.isActive() || !polling.add(coordinator)) {
            return;
        }
        Term term = new Term(coordinator, coordinator.leaderEpoch());
        coordinator.submit(
                new TakeEnding(inProgress.getOrDefault(term, Set.of())),
                new HostedCoordinator.Callbacks<>(
                        answer -> {
                            polling.remove(coordinator);
                            ((TransactionAnswer.Ending) answer).transactions().forEach(it -> end(term, it));
                            serve(coordinator);
                        },
                        error -> {
                            polling.remove(coordinator);
                            // Poll again later. If the coordinator is loading, polling resumes when it becomes active.
                            vertx.setTimer(RETRY_BACKOFF_MS, again -> serve(coordinator));
                        }));
    }

    private void end(Term term, Transaction transaction) {
        inProgress.computeIfAbsent(term, first -> new HashSet<>()).add(transaction.transactionalId());
        Set<TopicPartition> pending = ConcurrentHashMap.newKeySet();
        pending.addAll(transaction.partitions());
        gate.pass(pending, () -> markers.write(transaction, pending, term.epoch(), term::isCurrent))
                .onSuccess(written -> {
                    if (written) {
                        report(term, transaction);
                    } else {
                        drop(term, transaction);
                    }
                });
    }

    private void report(Term term, Transaction transaction) {
        if (!term.isCurrent()) {
            // The leader epoch has changed. Do not report the markers as written, because the coordinator might apply
            // that to the producer's next transaction.
            drop(term, transaction);
            return;
        }
        MarkersWritten written = new MarkersWritten(
                transaction.transactionalId(), transaction.producerId(), transaction.producerEpoch());
        term.coordinator()
                .submit(
                        written,
                        new HostedCoordinator.Callbacks<>(
                                answer -> {
                                    Errors error = ((TransactionAnswer.Done) answer).error();
                                    if (error != Errors.NONE) {
                                        LOG.warn(
                                                "the coordinator rejected the completion of a transaction: {}: {}",
                                                transaction,
                                                error);
                                    }
                                    drop(term, transaction);
                                },
                                error -> {
                                    if (term.coordinator().isActive()) {
                                        vertx.setTimer(RETRY_BACKOFF_MS, again -> report(term, transaction));
                                    } else {
                                        // The coordinator is no longer active. The next one, even on this node, writes
                                        // the markers again.
                                        drop(term, transaction);
                                    }
                                }));
    }

    private void drop(Term term, Transaction transaction) {
        Set<String> ids = inProgress.get(term);
        if (ids != null && ids.remove(transaction.transactionalId()) && ids.isEmpty()) {
            inProgress.remove(term);
        }
    }
}
