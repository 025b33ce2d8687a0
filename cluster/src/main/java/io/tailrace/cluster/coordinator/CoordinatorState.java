// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

/**
 * The state and logic of a coordinator, without its log. {@link PartitionCoordinator} runs one for each partition.
 *
 * <p><b>Two kinds of state.</b> <i>Replicated</i> state changes only in {@link #apply}, both live and on replay. It is kept in
 * {@link JournaledMap}s and {@link JournaledCell}s, so that a rejected write can be undone. <i>Soft</i> state, such as waiting
 * requests and session deadlines, may change in any call. It is lost with the partition's leadership, and {@link #onLoaded} must
 * rebuild it from the replicated state.
 *
 * <p>A state does no I/O, reads no clock and draws no randomness; what it needs of those comes in requests and {@link Turn#nowMs()}.
 *
 * @param <Q> requests
 * @param <A> answers
 * @param <F> follow-ups: notices for the state when the records of a turn are durable or refused
 */
public interface CoordinatorState<Q, A, F> {

    /** Handles a request. The state may keep the ticket and answer it in a later turn, but only once. */
    void decide(Q request, long ticket, Turn<A, F> turn);

    /**
     * Applies one record to the replicated state. The result must depend only on that state and the record, so that a
     * replay gives the live state.
     *
     * @param producerId the producer of the record's transaction, or {@link Batch#NO_PRODUCER_ID}; transactional
     *     records take effect when a {@linkplain #applyMarker marker} commits them
     */
    void apply(CoordinatorRecord record, long producerId);

    /** Returns whether this request would add an entry to the state, grow an entry, or neither. */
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

    /** Called when the records of the turn that registered this follow-up are durable. */
    default void onDurable(F followUp, Turn<A, F> turn) {}

    /**
     * Called when the records of the turn that registered this follow-up were rejected. The replicated state has been
     * rolled back.
     */
    default void onRefused(F followUp, org.apache.kafka.common.protocol.Errors error, Turn<A, F> turn) {}
}
