// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.producer.RefusedBatches;
import io.tailrace.protocol.time.SteadyClock;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;

/**
 * Remembers batches that were rejected before they reached their shard, because the topic was still unknown or the
 * shard unreachable. The shard must know when a later batch has overtaken one. Thread-safe.
 */
final class EarlyRejections {

    /**
     * A partition with its topic's name or id, as in the request. An unknown topic cannot be translated from one to the
     * other.
     */
    private record Named(Object topic, int partition) {}

    private final RefusedBatches<Named> batches = new RefusedBatches<>();

    /** Avoids the lock in the usual case that no batch was rejected. */
    private volatile boolean empty = true;

    /** @param topic name or id, whichever the request has */
    void add(Object topic, int partition, ByteBuffer records, Errors error) {
        long producerId = FirstBatch.producerId(records);
        if (producerId < 0) {
            return;
        }
        synchronized (batches) {
            batches.add(
                    new Named(topic, partition),
                    producerId,
                    FirstBatch.producerEpoch(records),
                    FirstBatch.baseSequence(records),
                    error,
                    SteadyClock.nowMs());
            empty = false;
        }
    }

    /**
     * Records that a batch is being sent to its shard. If an earlier batch of its producer was rejected and has not
     * been sent again, returns that batch's error; otherwise NONE.
     */
    Errors onSend(boolean byTopicId, PartitionKey partition, ByteBuffer records) {
        if (empty || FirstBatch.producerId(records) < 0) {
            return Errors.NONE;
        }
        Named name = new Named(byTopicId ? partition.topicId() : partition.topic(), partition.partition());
        long producerId = FirstBatch.producerId(records);
        short epoch = FirstBatch.producerEpoch(records);
        int sequence = FirstBatch.baseSequence(records);
        synchronized (batches) {
            Errors earlier = batches.earlierError(name, producerId, epoch, sequence, SteadyClock.nowMs());
            if (earlier == Errors.NONE) {
                batches.remove(name, producerId, epoch, sequence);
            }
            empty = batches.isEmpty();
            return earlier;
        }
    }
}
