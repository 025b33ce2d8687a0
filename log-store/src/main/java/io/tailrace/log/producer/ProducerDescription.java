// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.producer;

/**
 * A producer as reported by DescribeProducers and stored in a snapshot.
 *
 * @param producerId at least 0
 * @param epoch the producer epoch
 * @param lastSequence -1 if no batch of this epoch is known
 * @param lastOffset the last offset of the last batch, or -1
 * @param offsetDelta the last batch's last offset minus its first offset
 * @param lastTimestamp the timestamp of the last batch or marker
 * @param coordinatorEpoch the epoch of the coordinator that wrote the last marker, or -1
 * @param transactionFirstOffset the first offset of the ongoing transaction, or -1
 */
public record ProducerDescription(
        long producerId,
        short epoch,
        int lastSequence,
        long lastOffset,
        int offsetDelta,
        long lastTimestamp,
        int coordinatorEpoch,
        long transactionFirstOffset) {

    public boolean hasTransaction() {
        return transactionFirstOffset >= 0;
    }

    public boolean hasBatch() {
        return lastOffset >= 0;
    }
}
