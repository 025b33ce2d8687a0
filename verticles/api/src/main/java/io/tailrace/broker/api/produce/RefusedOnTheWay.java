// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.produce;

import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.producer.RefusedBatches;
import java.nio.ByteBuffer;

/**
 * Remembers batches that were rejected before they reached their shard, because the topic was still unknown or the shard
 * unreachable. The shard must know when a later batch has overtaken one. Safe from any thread.
 */
final class RefusedOnTheWay {

    /** As the producer names it: what has no name yet has no id that this node knows, and the other way round. */
    private record Named(Object topic, int partition) {}

    private final RefusedBatches<Named> batches = new RefusedBatches<>();

    /** Spares the lock where nothing was refused, which is nearly always. */
    private volatile boolean empty = true;

    /** @param topic name or id, whichever the request has */
    void add(Object topic, int partition, ByteBuffer records) {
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
                    System.currentTimeMillis());
            empty = false;
        }
    }

    /** Whether one that comes before this one was refused a moment ago. */
    boolean precede(boolean byTopicId, PartitionKey partition, ByteBuffer records) {
        if (empty || FirstBatch.producerId(records) < 0) {
            return false;
        }
        synchronized (batches) {
            boolean found = batches.precede(
                    new Named(byTopicId ? partition.topicId() : partition.topic(), partition.partition()),
                    FirstBatch.producerId(records),
                    FirstBatch.producerEpoch(records),
                    FirstBatch.baseSequence(records),
                    System.currentTimeMillis());
            empty = batches.isEmpty();
            return found;
        }
    }
}
