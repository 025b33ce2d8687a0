// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.tailrace.client.Delivery;
import io.tailrace.client.OpenTransaction;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Settles the records of one incoming message. It travels in the message's metadata, where a transaction finds it. */
final class Receipt {

    private final FailureStrategy strategy;
    private final List<Delivery<byte[], byte[]>> deliveries;

    /** True once the records are being delivered again, so that this message no longer stands for them. */
    private volatile boolean isRewound;

    /** True if a transaction failed for a reason other than these records, which the failure strategy must not blame. */
    private volatile boolean ignoresNack;

    Receipt(FailureStrategy strategy, List<Delivery<byte[], byte[]>> deliveries) {
        this.strategy = strategy;
        this.deliveries = deliveries;
    }

    CompletionStage<Void> ack() {
        if (!isRewound) {
            deliveries.forEach(Delivery::acknowledge);
        }
        return CompletableFuture.completedFuture(null);
    }

    CompletionStage<Void> nack(Throwable cause) {
        return ignoresNack ? CompletableFuture.completedFuture(null) : strategy.apply(deliveries, cause);
    }

    void acknowledgeIn(OpenTransaction<?, ?> transaction) {
        deliveries.forEach(transaction::acknowledge);
    }

    /**
     * Delivers the records again after an aborted transaction, unless their nack will write them to the dead letter queue.
     *
     * @param isTransient true if the same transaction may succeed later
     */
    void aborted(boolean isTransient) {
        if (isTransient || strategy.kind() != FailureStrategy.Kind.DEAD_LETTER) {
            ignoresNack = isTransient || strategy.kind() == FailureStrategy.Kind.IGNORE;
            isRewound = true;
            deliveries.forEach(Delivery::rewind);
        }
    }
}
