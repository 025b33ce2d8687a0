// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import io.tailrace.log.producer.ProducerDescription;

/**
 * Identifies the last batch of a producer. Compaction keeps that batch's header even if it removes all its records;
 * otherwise the log would forget the producer, and accept its duplicates.
 *
 * @param lastOffset the last offset of the producer's last data batch, or -1 if only a marker is known
 * @param epoch the producer epoch
 */
public record LastBatch(long lastOffset, short epoch) {

    public static LastBatch of(ProducerDescription producer) {
        return new LastBatch(producer.lastOffset(), producer.epoch());
    }

    /**
     * Returns true if the batch with these properties is the producer's last. It compares offsets and not sequence
     * numbers, because an older producer epoch may have used the same sequence (KAFKA-8335).
     */
    boolean is(long batchLastOffset, boolean control, short batchEpoch) {
        return lastOffset >= 0 ? batchLastOffset == lastOffset : control && batchEpoch == epoch;
    }
}
