// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.presence;

import java.util.Comparator;

/**
 * A member at one node. While its client moves, a member has seats at two nodes. Both times come from a logical clock
 * that is never behind the wall clock of an arrival, or behind a message from another node.
 *
 * @param arrival determines the member's place in a list; the earliest of its seats counts
 * @param version determines the member's data; the latest of its seats counts
 */
record Seat(Member member, long arrival, long version) {

    static final Comparator<Seat> ORDER =
            Comparator.comparingLong(Seat::arrival).thenComparing(Seat::id);

    /** Returns the logical time of a time of the wall clock. */
    static long timeOf(long wallMs) {
        return wallMs * 1_000;
    }

    String id() {
        return member.id();
    }

    /** Returns this seat with another place in the list. */
    Seat arrivedAt(long otherArrival, long sinceMs) {
        return new Seat(member.since(sinceMs), otherArrival, version);
    }

    /** Combines two seats of one member. */
    Seat merge(Seat other) {
        Seat first = other.arrival < arrival ? other : this;
        return (other.version > version ? other : this).arrivedAt(first.arrival, first.member.sinceMs());
    }
}
