// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

/** What can happen to a simulated cluster. {@link FaultInjector} injects these. */
enum SimFault {
    /** SIGKILL; the page cache survives. */
    KILL,
    /** Unsynced data is lost, possibly in the middle of a sync. */
    POWER_CUT,
    POWER_CUT_OF_ALL,
    /** SIGTERM and a new start. */
    RESTART,
    PAUSE,
    /** A node loses some or all other nodes, in both directions or one. Clients still reach it. */
    PARTITION,
    SLOW_LINK,
    SLOW_DISK,
    FULL_DISK,
    /** One bit of a closed segment changes, once in a run. */
    CORRUPTION,
    FLOOD,
    /** A partition gets other replicas, or the same in another order. Some moves are cancelled. */
    REASSIGNMENT,
    DELETED_RECORDS,
    /** {@code min.insync.replicas} rises for a while. */
    RECONFIGURATION,
    /** A node joins, or one leaves. */
    SCALING,
    /** The wall clock of one node, or of all, steps by an hour in either direction, and is corrected later. */
    CLOCK_STEP;

    /** Returns true if a topic with these settings must lose nothing through this fault. */
    boolean isSurvivable(Plan.Syncs syncs, int minInSync) {
        return switch (this) {
            case POWER_CUT_OF_ALL -> syncs != Plan.Syncs.NEVER;
            case CORRUPTION -> syncs == Plan.Syncs.ALWAYS && minInSync > 1;
            default -> true;
        };
    }
}
