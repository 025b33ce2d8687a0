// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

/**
 * The state and logic of a coordinator, without its log. {@link PartitionCoordinator} runs one for each partition.
 *
 * <p><b>Two kinds of state.</b> <i>Replicated</i> state changes only in {@link #apply}, both live and on replay. It is
 * kept in {@link JournaledMap}s and {@link JournaledCell}s, so that a rejected write can be undone. <i>Soft</i> state,
 * such as waiting requests and session deadlines, may change in any call. It is lost with the partition's leadership,
 * and {@link #onLoaded} must rebuild it from the replicated state.
 *
 * <p>A state does no I/O, reads no clock and draws no randomness; what it needs of those comes in requests and
 * {@link Turn#nowMs()}.
 *
 * @param <Q> requests
 * @param <A> answers
 * @param <F> follow-ups: values that the state registers with a write, and gets back when that write is durable or
 *     rejected
 */
public interface CoordinatorState<Q, A, F> {

    /**
     * Handles a request. The state must answer at most once, by passing {@code ticket}, the request's id, to
     * {@code turn}. It may store the ticket and answer while it handles a later event.
     */
    void decide(Q request, long ticket, Turn<A, F> turn);

    /**
     * Applies one record to the replicated state. The result must depend only on that state and the record, so that a
     * replay gives the live state.
     *
     * @param producerId the producer of the record's transaction, or {@link Batch#NO_PRODUCER_ID}; transactional
     *     records take effect when a {@linkplain #applyMarker marker} commits them
     */
    void apply(CoordinatorRecord record, long producerId);

    /**
     * Returns whether this request would create a new group, transactional id or share partition, enlarge an existing
     * one, or neither.
     */
    default Growth growth(Q request) {
        return Growth.NONE;
    }

    /** Returns the estimated heap size of the state that is not replicated. */
    default long softBytes() {
        return 0;
    }

    /** Applies the marker that ends a producer's transaction in this partition. */
    default void applyMarker(long producerId, short producerEpoch, boolean committed) {}

    /** Called after the log was replayed, so that the state can start its timers. */
    default void onLoaded(Turn<A, F> turn) {}

    /** A timer fired. */
    default void onTimer(TimerKey timer, Turn<A, F> turn) {}

    /**
     * Called when a write has become durable. {@code followUp} is the value that the state passed to
     * {@link Turn#followUp} with that write.
     */
    default void onDurable(F followUp, Turn<A, F> turn) {}

    /**
     * Called when a write was rejected, after the replicated state has been rolled back. {@code followUp} is the value
     * that the state passed to {@link Turn#followUp} with that write.
     */
    default void onRefused(F followUp, org.apache.kafka.common.protocol.Errors error, Turn<A, F> turn) {}
}
