// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.messaging;

import io.tailrace.client.Delivery;
import io.tailrace.client.OpenTransaction;
import io.tailrace.client.internal.produce.SendTimeoutException;
import io.tailrace.client.internal.runtime.ClientTrouble;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Acknowledges or redelivers the records of one incoming message. It is part of the message's metadata, so that a
 * transaction can find it.
 */
final class Receipt {

    private final FailureStrategy strategy;
    private final List<Delivery<byte[], byte[]>> deliveries;

    /**
     * True once the consumer has rewound to deliver these records again. An ack of this older message is then ignored.
     */
    private volatile boolean isRewound;

    /**
     * True if a nack must bypass the failure strategy, because the transaction has failed and the records will be
     * delivered again.
     */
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
        if (SendTimeoutException.isRetriableSend(cause) || ClientTrouble.hasCaused(cause)) {
            aborted(true); // an outage or a refused login is not the record's fault
        }
        return ignoresNack ? CompletableFuture.completedFuture(null) : strategy.apply(deliveries, cause);
    }

    void acknowledgeIn(OpenTransaction<?, ?> transaction) {
        deliveries.forEach(transaction::acknowledge);
    }

    /**
     * Delivers the records again after an aborted transaction or a failed send, unless their nack will write them to the dead letter queue.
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
