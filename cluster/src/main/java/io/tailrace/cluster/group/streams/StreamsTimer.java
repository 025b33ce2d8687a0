// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.streams;

import io.tailrace.cluster.coordinator.TimerKey;
import io.tailrace.cluster.coordinator.Turn;

/** The timers of a streams group. */
sealed interface StreamsTimer extends TimerKey {

    String groupId();

    String memberId();

    /** A member's session timeout. Each heartbeat restarts it. */
    record Session(String groupId, String memberId) implements StreamsTimer {}

    /** A member's rebalance timeout. It runs while the member has tasks to revoke. */
    record Revocation(String groupId, String memberId) implements StreamsTimer {}

    static void cancelAll(String groupId, String memberId, Turn<?, ?> turn) {
        turn.cancelTimer(new Session(groupId, memberId));
        turn.cancelTimer(new Revocation(groupId, memberId));
    }
}
