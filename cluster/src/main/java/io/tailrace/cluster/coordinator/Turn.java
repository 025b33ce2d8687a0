// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import org.apache.kafka.common.protocol.Errors;

/**
 * The operations that a {@link CoordinatorState} may use while it handles one event. Valid during that call only.
 *
 * @param <A> answers
 * @param <F> follow-ups
 */
public interface Turn<A, F> {

    /**
     * Returns the system time in epoch milliseconds, for timestamps in records. It can jump in both directions, so
     * timeouts must use {@link #setTimer} or {@link #steadyMs}.
     */
    long nowMs();

    /** Returns a monotonic time. It is meaningless on other nodes and after a restart. */
    long steadyMs();

    /**
     * Applies a record to the state at once, and queues it for the log. All records that are persisted while handling
     * one event are written atomically in one batch, unless {@link #divide} splits them.
     */
    void persist(CoordinatorRecord record);

    /** Like {@link #persist}, but the record belongs to a producer's transaction. */
    void persistTransactional(long producerId, short producerEpoch, CoordinatorRecord record);

    /** Ends a producer's transaction in this partition: applied at once, and written as a control batch of its own. */
    void writeMarker(long producerId, short producerEpoch, int coordinatorEpoch, boolean committed);

    /**
     * Allows the records persisted before and after this call to go into separate batches. A large clean-up calls this
     * so that no batch exceeds the size limit.
     */
    void divide();

    /**
     * Lets the records and replies of the current event wait briefly, so that they can share a batch with later ones.
     * Use it only if no client waits for them.
     */
    void allowLinger();

    /**
     * Answers the request that {@code ticket} identifies. The response is held until all records persisted so far are
     * durable, so that it never shows state that could be rolled back.
     */
    void reply(long ticket, A answer);

    /**
     * Answers a request without waiting for the log. Use it only for responses that depend on no replicated state, such
     * as that to a heartbeat.
     */
    void replyNow(long ticket, A answer);

    /**
     * Fails a request at once, without waiting for pending writes. So the error must not depend on replicated state,
     * which could still be rolled back.
     */
    void refuse(long ticket, Errors error);

    /**
     * Asks for a callback when the outcome of all records persisted so far is known. The value is then passed to
     * {@link CoordinatorState#onDurable} or {@link CoordinatorState#onRefused}.
     */
    void followUp(F followUp);

    /** Sets or moves a timer, which fires after this time. A negative time fires at the next wake-up. */
    void setTimer(TimerKey key, long afterMs);

    /** Cancels a timer, if it is set. */
    void cancelTimer(TimerKey key);
}
