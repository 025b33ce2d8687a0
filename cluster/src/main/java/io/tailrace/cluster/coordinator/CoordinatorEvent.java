// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/**
 * An input event of a {@link PartitionCoordinator}.
 *
 * @param <Q> requests
 */
public sealed interface CoordinatorEvent<Q> {

    /** This node leads the partition, in this leader epoch. Repeats and older epochs are ignored. */
    record Elected<Q>(int leaderEpoch) implements CoordinatorEvent<Q> {}

    /** This node does not lead the partition any more, as of this leader epoch. */
    record Resigned<Q>(int leaderEpoch) implements CoordinatorEvent<Q> {}

    /** A part of the log, in order. Answers {@link CoordinatorEffect.Load}; a load that is not the newest is ignored. */
    record Replayed<Q>(long loadId, List<Entry> entries) implements CoordinatorEvent<Q> {
        public Replayed {
            entries = List.copyOf(entries);
        }
    }

    /** The log was read to its end. */
    record LoadFinished<Q>(long loadId) implements CoordinatorEvent<Q> {}

    /** The log could not be read. */
    record LoadFailed<Q>(long loadId, Errors error) implements CoordinatorEvent<Q> {}

    /**
     * A request has arrived.
     *
     * @param ticket the request's id, which is unique for this coordinator and is returned with the reply
     */
    record Requested<Q>(long ticket, Q request) implements CoordinatorEvent<Q> {}

    /** The client no longer waits for the response to the request that {@code ticket} identifies. */
    record Abandoned<Q>(long ticket) implements CoordinatorEvent<Q> {}

    /** The batch is below the high watermark. */
    record Committed<Q>(long batchId) implements CoordinatorEvent<Q> {}

    /** The append was rejected, or its outcome is unknown; see {@link AppendErrors}. */
    record AppendFailed<Q>(long batchId, Errors error) implements CoordinatorEvent<Q> {}

    /** The time of {@link CoordinatorEffect.WakeAt} has come; extra wake-ups do no harm. */
    record Woken<Q>() implements CoordinatorEvent<Q> {}

    /** One entry of the replayed log. */
    sealed interface Entry {}

    /** A data record. The producer id is {@link Batch#NO_PRODUCER_ID} outside a transaction. */
    record Stored(CoordinatorRecord record, long producerId) implements Entry {}

    /** A transaction marker. */
    record Marked(long producerId, short producerEpoch, boolean committed) implements Entry {}
}
