// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import io.tailrace.broker.coordinator.HostedCoordinator;
import io.tailrace.cluster.transaction.Transaction;
import io.tailrace.cluster.transaction.TransactionAnswer;
import io.tailrace.cluster.transaction.TransactionMachine.Decided;
import io.tailrace.cluster.transaction.TransactionRequest;
import io.tailrace.cluster.transaction.TransactionRequest.TakeEnding;
import io.tailrace.cluster.transaction.TransactionRequest.Told;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes decided transactions: takes them from each coordinator, writes their markers, and reports back. Each transaction is handled once
 * at a time, as a repeated marker could end the same producer's next transaction.
 */
final class Endings {

    private static final Logger LOG = LoggerFactory.getLogger(Endings.class);

    private static final long AGAIN_MS = 100;

    private final Vertx vertx;
    private final MarkerWriter markers;
    private final MarkerGate gate;
    private final Map<HostedCoordinator<?, ?, ?>, Set<String>> inHand = new HashMap<>();
    private final Set<HostedCoordinator<?, ?, ?>> asked = new HashSet<>();

    Endings(Vertx vertx, MarkerWriter markers, MarkerGate gate) {
        this.gate = gate;
        this.vertx = vertx;
        this.markers = markers;
    }

    /** Works for a coordinator until it is active no more. */
    void serve(HostedCoordinator<TransactionRequest, TransactionAnswer, Decided> coordinator) {
        if (!coordinator.isActive() || !asked.add(coordinator)) {
            return;
        }
        coordinator.request(
                new TakeEnding(inHand.getOrDefault(coordinator, Set.of())),
                new HostedCoordinator.Asker<>(
                        answer -> {
                            asked.remove(coordinator);
                            ((TransactionAnswer.Ending) answer).transactions().forEach(it -> end(coordinator, it));
                            serve(coordinator);
                        },
                        error -> {
                            asked.remove(coordinator);
                            // If it loads, it is served when that is done.
                            vertx.setTimer(AGAIN_MS, again -> serve(coordinator));
                        }));
    }

    private void end(
            HostedCoordinator<TransactionRequest, TransactionAnswer, Decided> coordinator, Transaction transaction) {
        int epoch = coordinator.leaderEpoch();
        inHand.computeIfAbsent(coordinator, first -> new HashSet<>()).add(transaction.transactionalId());
        gate.pass(() -> markers.write(transaction, epoch, () -> coordinator.leaderEpoch() == epoch))
                .onSuccess(written -> {
                    if (written) {
                        report(coordinator, transaction);
                    } else {
                        drop(coordinator, transaction);
                    }
                });
    }

    private void report(
            HostedCoordinator<TransactionRequest, TransactionAnswer, Decided> coordinator, Transaction transaction) {
        Told told = new Told(transaction.transactionalId(), transaction.producerId(), transaction.producerEpoch());
        coordinator.request(
                told,
                new HostedCoordinator.Asker<>(
                        answer -> {
                            Errors error = ((TransactionAnswer.Done) answer).error();
                            if (error != Errors.NONE) {
                                LOG.warn(
                                        "the end of a transaction is of no interest any more: {}: {}",
                                        transaction,
                                        error);
                            }
                            drop(coordinator, transaction);
                        },
                        error -> {
                            if (coordinator.isActive()) {
                                vertx.setTimer(AGAIN_MS, again -> report(coordinator, transaction));
                            } else {
                                // The next coordinator hands it out again, even if that is this node.
                                drop(coordinator, transaction);
                            }
                        }));
    }

    private void drop(HostedCoordinator<?, ?, ?> coordinator, Transaction transaction) {
        Set<String> mine = inHand.get(coordinator);
        if (mine != null && mine.remove(transaction.transactionalId()) && mine.isEmpty()) {
            inHand.remove(coordinator);
        }
    }
}
