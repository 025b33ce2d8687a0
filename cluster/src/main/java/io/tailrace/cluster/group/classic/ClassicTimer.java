// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.classic;

import io.tailrace.cluster.coordinator.TimerKey;

/** The timers of a classic group. */
sealed interface ClassicTimer extends TimerKey {

    String groupId();

    /** A member's session timeout. Each heartbeat restarts it. */
    record Session(String groupId, String memberId) implements ClassicTimer {}

    /**
     * The time within which a new member must send its second JoinGroup, with the member id from the first response
     * (KIP-394).
     */
    record PendingMember(String groupId, String memberId) implements ClassicTimer {}

    /**
     * Ends the join phase of a rebalance. It fires after the initial rebalance delay for a group that was empty, and
     * otherwise after the rebalance timeout.
     */
    record Rebalance(String groupId) implements ClassicTimer {}

    /** The deadline by which the members of a new generation must have sent SyncGroup (KAFKA-9752). */
    record SyncPhase(String groupId) implements ClassicTimer {}
}
