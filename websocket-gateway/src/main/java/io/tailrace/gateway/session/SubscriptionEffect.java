// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

/** The effects of a {@link SubscriptionMachine}, to be performed in order. */
public sealed interface SubscriptionEffect<B> {

    /** Find the offset of a start; answered by {@link SubscriptionEvent.Located} or {@link SubscriptionEvent.NotLocated}. */
    record Locate<B>(int partition, StartPoint start) implements SubscriptionEffect<B> {}

    /** Confirm the subscription, as all starts are known. It comes once, before any record. */
    record TellOpened<B>() implements SubscriptionEffect<B> {}

    /** The start of a partition that was added later is known. */
    record TellAdded<B>(int partition, Position position) implements SubscriptionEffect<B> {}

    /** Read at a position, without waiting for more to come; answered by {@link SubscriptionEvent.ReadDone}. */
    record ReadAt<B>(int partition, Position position, Credit.Grant grant) implements SubscriptionEffect<B> {}

    /** Join the shared read at this position. */
    record JoinTail<B>(int partition, Position position) implements SubscriptionEffect<B> {}

    /** Leave the shared read. */
    record LeaveTail<B>(int partition) implements SubscriptionEffect<B> {}

    /** Send records to the subscriber. */
    record Deliver<B>(int partition, Chunk<B> chunk) implements SubscriptionEffect<B> {}

    /** Report that {@code [fromOffset, toOffset)} is missing; after a truncation, that {@code [toOffset, fromOffset)} was replaced. */
    record TellGap<B>(int partition, long fromOffset, long toOffset, GapReason reason)
            implements SubscriptionEffect<B> {}

    record TellState<B>(int partition, PartitionState state) implements SubscriptionEffect<B> {}

    /**
     * Send {@link SubscriptionEvent.RetryDue} after a back-off.
     *
     * @param attempt the number of consecutive failures, from 1
     */
    record RetryLater<B>(int partition, int attempt) implements SubscriptionEffect<B> {}

    /** Send {@link SubscriptionEvent.PauseOver} after this time. */
    record Pause<B>(int partition, long delayMs) implements SubscriptionEffect<B> {}

    /** The topic was deleted: notify the subscriber and remove the subscription. The machine is closed. */
    record EndAsGone<B>() implements SubscriptionEffect<B> {}
}
