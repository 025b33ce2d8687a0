// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.log.producer.ProducerStates;
import io.tailrace.log.producer.RefusedBatches;
import io.tailrace.protocol.record.RecordBatchView;
import java.util.List;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Handles the batches of an idempotent producer that were in flight behind a rejected one.
 *
 * <p><b>They get the same retriable error as the rejected batch.</b> A connection has several requests in flight, so
 * the cause of the first error may be gone when the next batch arrives. That batch would get
 * OUT_OF_ORDER_SEQUENCE_NUMBER, after which librdkafka bumps its epoch for all partitions and resends batches that are
 * already stored, as duplicates.
 *
 * <p><b>They must not be appended before the rejected batch.</b> A log accepts any sequence from an unknown producer.
 * That is correct if the topic was recreated, or the producer's state has expired. It is wrong in two cases:
 *
 * <ul>
 *   <li>This node has just rejected an earlier batch ({@link RefusedBatches}), which the producer will send again.
 *   <li>The leader has changed, and the producer got its id after this node opened the partition. Another leader may
 *       have rejected its first batch, which must have sequence 0.
 * </ul>
 */
final class ProducerOrder {

    private final RefusedBatches<PartitionKey> refused = new RefusedBatches<>();
    private final RecordBatchView view = new RecordBatchView();

    /**
     * Returns an error if this batch of an idempotent producer must not be appended, because the producer's first batch
     * for the partition has not been appended yet. Otherwise returns null.
     */
    Append.@Nullable Result check(HostedPartition partition, Append.Part part, long nowMs) {
        if (!isSequenced(part) || view.baseSequence() <= 0) {
            return null;
        }
        long producerId = view.producerId();
        ProducerStates producers = partition.log().producers();
        if (producers.knows(producerId)) {
            return null;
        }
        boolean isNew = partition.leader().leaderEpoch() > 0
                && producerId >= partition.firstNewProducerId()
                && producerId > producers.forgottenUpTo();
        if (!isNew && earlierError(part, nowMs) == Errors.NONE) {
            return null;
        }
        String message = "sequence " + view.baseSequence() + " of producer " + producerId
                + " has overtaken its first batch in this partition";
        return explain(part, Append.Result.refused(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, message), nowMs);
    }

    /**
     * Corrects the error of a batch that is out of sequence only because an earlier batch of its producer was rejected.
     * If the earlier batch got a retriable error, this batch gets that error too instead of
     * OUT_OF_ORDER_SEQUENCE_NUMBER, so that the producer simply resends both.
     */
    Append.Result explain(Append.Part part, Append.Result result, long nowMs) {
        if (result.error() != Errors.OUT_OF_ORDER_SEQUENCE_NUMBER || !isSequenced(part)) {
            return result;
        }
        Errors earlier = earlierError(part, nowMs);
        // CORRUPT_MESSAGE is not passed on although Kafka declares it retriable, because only the Java client retries
        // it.
        if (!(earlier.exception() instanceof RetriableException) || earlier == Errors.CORRUPT_MESSAGE) {
            return result;
        }
        String message = "an earlier batch of producer " + view.producerId() + " was rejected with this error";
        return new Append.Result(earlier, -1, -1, result.logStartOffset(), List.of(), message);
    }

    void refused(Append.Part part, Errors error, long nowMs) {
        if (isSequenced(part)) {
            refused.add(part.partition(), view.producerId(), view.producerEpoch(), view.baseSequence(), error, nowMs);
        }
    }

    void accepted(Append.Part part) {
        if (!refused.isEmpty() && isSequenced(part)) {
            refused.remove(part.partition(), view.producerId(), view.producerEpoch(), view.baseSequence());
        }
    }

    /**
     * Returns true if the first batch comes from an idempotent producer. As a side effect, it positions the reusable
     * {@link #view} on that batch, so that the caller can read its header.
     */
    private boolean isSequenced(Append.Part part) {
        return view.over(part.records()).next() && view.hasProducerId();
    }

    private Errors earlierError(Append.Part part, long nowMs) {
        return part.earlierError() != Errors.NONE
                ? part.earlierError()
                : refused.earlierError(
                        part.partition(), view.producerId(), view.producerEpoch(), view.baseSequence(), nowMs);
    }
}
