// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.log;

import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.producer.ProducerStates;
import io.tailrace.log.producer.RefusedBatches;
import io.tailrace.protocol.record.RecordBatchView;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps out batches of idempotent producers that have overtaken the first one.
 *
 * <p>A log accepts any sequence from an unknown producer. That is right after its topic was recreated or the producer expired. It
 * is wrong if the producer's first batch was rejected or is still in flight. This class detects the second case:
 *
 * <ul>
 *   <li>a batch before this one was refused by this node a moment ago ({@link RefusedBatches}): it will come again;
 *   <li>the leader has changed, so that it may have been refused by another, and the producer got its id after this node opened the partition: it cannot have
 *       written to an earlier topic of the name, and so its first batch here is number 0.
 * </ul>
 */
final class NewProducers {

    private final RefusedBatches<PartitionKey> refused = new RefusedBatches<>();
    private final RecordBatchView view = new RecordBatchView();

    /** Why a batch has to wait for an earlier one; null if it may be appended as far as that goes. */
    Append.@Nullable Result check(HostedPartition partition, Append.Part part, long nowMs) {
        if (!view.over(part.records()).next() || view.baseSequence() <= 0 || !view.hasProducerId()) {
            return null;
        }
        long producerId = view.producerId();
        ProducerStates producers = partition.log().producers();
        if (producers.knows(producerId)) {
            return null;
        }
        boolean overtakes = part.overtakes()
                || refused.precede(part.partition(), producerId, view.producerEpoch(), view.baseSequence(), nowMs);
        boolean isNew = partition.leader().leaderEpoch() > 0
                && producerId >= partition.firstNewProducerId()
                && producerId > producers.forgottenUpTo();
        return overtakes || isNew
                ? Append.Result.refused(
                        Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
                        "sequence " + view.baseSequence() + " of producer " + producerId
                                + " has overtaken its first batch in this partition")
                : null;
    }

    /** The batches of that part were refused. */
    void refused(Append.Part part, long nowMs) {
        if (view.over(part.records()).next() && view.hasProducerId()) {
            refused.add(part.partition(), view.producerId(), view.producerEpoch(), view.baseSequence(), nowMs);
        }
    }
}
