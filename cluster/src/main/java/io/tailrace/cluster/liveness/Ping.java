// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

import java.util.List;
import java.util.Map;

/**
 * Shows another node that the sender runs, and asks it for a lease.
 *
 * @param brokerEpoch the sender's broker epoch, or -1 before its registration
 * @param withdraws true if the sender has given up its lease, and wants to be replaced at once
 * @param followsSkip true if the sender has left the receiver out of its previous round, as its {@link PingSchedule} allows
 */
public record Ping(int nodeId, long brokerEpoch, boolean withdraws, boolean followsSkip) {

    /** The interval between two rounds of pings. */
    public static final long INTERVAL_MS = 250;

    /**
     * The response to a ping.
     *
     * @param term the responder's term of the metadata log
     * @param voters the voters as the responder knows them. Majorities of different sets need not overlap, so a grant or
     *     a report counts only if the receiver knows the same set
     * @param leaseMs the responder does not report the sender for this long
     * @param missing the broker epoch of each node whose lease from the responder has ended, by node id
     * @param diskMs the responder's current disk latency
     */
    public record Reply(long term, List<Integer> voters, long leaseMs, Map<Integer, Long> missing, long diskMs) {

        public Reply {
            voters = List.copyOf(voters);
            missing = Map.copyOf(missing);
        }
    }
}
