// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import java.util.EnumSet;

/** The reasons for which reading from a connection is paused. It resumes when none is left. Not thread-safe. */
final class ReadPauses {

    enum Reason {
        /** Too many requests are in flight, or the client has not read its responses. */
        BUSY,
        /** The node's budget for request bytes is exhausted. */
        BUDGET,
        /** A complete request is waiting for heap. */
        HEAP,
        /** The client has used up its quota (KIP-219). */
        THROTTLED
    }

    private final EnumSet<Reason> reasons = EnumSet.noneOf(Reason.class);

    /** Adds or removes a reason. Returns true if that changed the set. */
    boolean set(Reason reason, boolean holds) {
        return holds ? reasons.add(reason) : reasons.remove(reason);
    }

    boolean holds(Reason reason) {
        return reasons.contains(reason);
    }

    boolean isOpen() {
        return reasons.isEmpty();
    }
}
