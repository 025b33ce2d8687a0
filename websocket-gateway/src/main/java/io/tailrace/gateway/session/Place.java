// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import org.jspecify.annotations.Nullable;

/** The state of one partition in a {@link SubscriptionMachine}. */
final class Place {

    private static final long UNKNOWN = -1;

    enum Phase {
        LOCATING,
        WAITING,
        READING,
        TAILING,
        PAUSING,
        RETRYING
    }

    final int partition;
    final StartPoint start;

    /** Whether the partition was added after the subscription opened, so that the opening does not wait for its start. */
    final boolean late;

    Phase phase = Phase.LOCATING;
    Credit.@Nullable Grant grant;

    @Nullable
    PartitionState reportedState;

    int failures;

    /** The time at which the partition last caught up. */
    long currentMs;

    /** Whether the partition was removed while a request was in flight. */
    boolean removed;

    /** The new start, if the partition was added again after its removal. */
    @Nullable
    StartPoint again;

    /**
     * The position, stored as primitives. A new object for each delivery, referenced from ten thousand old objects,
     * would dominate garbage collection.
     */
    private long offset = UNKNOWN;

    private int leaderEpoch;

    Place(int partition, StartPoint start, boolean late) {
        this.partition = partition;
        this.start = start;
        this.late = late;
    }

    /** Whether the position is known. */
    boolean isKnown() {
        return offset != UNKNOWN;
    }

    /** Returns the offset of the next record; valid only if {@link #isKnown}. */
    long offset() {
        return offset;
    }

    /** Returns the position, or null until it is known. */
    @Nullable
    Position position() {
        return isKnown() ? new Position(offset, leaderEpoch) : null;
    }

    void moveTo(Position next) {
        offset = next.offset();
        leaderEpoch = next.leaderEpoch();
    }
}
