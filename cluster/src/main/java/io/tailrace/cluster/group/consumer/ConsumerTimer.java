// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

import io.tailrace.cluster.coordinator.TimerKey;
import io.tailrace.cluster.coordinator.Turn;

/** The timers of a consumer group. */
sealed interface ConsumerTimer extends TimerKey {

    String groupId();

    String memberId();

    /** A member's session timeout. Each heartbeat restarts it. */
    record Session(String groupId, String memberId) implements ConsumerTimer {}

    /** A member's rebalance timeout. It runs while the member has partitions to revoke. */
    record Revocation(String groupId, String memberId) implements ConsumerTimer {}

    /** How long a classic member may take to join again after REBALANCE_IN_PROGRESS. */
    record Join(String groupId, String memberId) implements ConsumerTimer {}

    /** How long a classic member that joined may take to ask for its assignment. */
    record Sync(String groupId, String memberId) implements ConsumerTimer {}

    static void cancelAll(String groupId, String memberId, Turn<?, ?> turn) {
        turn.cancelTimer(new Session(groupId, memberId));
        turn.cancelTimer(new Revocation(groupId, memberId));
        turn.cancelTimer(new Join(groupId, memberId));
        turn.cancelTimer(new Sync(groupId, memberId));
    }
}
