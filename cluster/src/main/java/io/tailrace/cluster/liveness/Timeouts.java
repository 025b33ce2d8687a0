// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.liveness;

/**
 * Derives the times of failure detection from one setting.
 *
 * @param nodeMs {@code node.timeout.ms}: the silence after which the voters report a node that has given no false alarm
 */
public record Timeouts(long nodeMs) {

    public static final Timeouts DEFAULT = new Timeouts(1_500);

    /** An election harms no client, but each split vote lasts this long, and the log's heartbeats are half as far apart. */
    private static final int MAX_ELECTION_MS = 8_000;

    /** Returns the longest timeout that a node can earn. A longer silence is an outage, not a pause. */
    public long maxNodeMs() {
        return 6 * nodeMs;
    }

    /** Returns the silence after which a link counts as broken. */
    public long linkMs() {
        return 2 * nodeMs;
    }

    /** Returns the minimum election timeout of the metadata log. */
    public int electionMs() {
        return (int) Math.min(MAX_ELECTION_MS, 4 * nodeMs / 3);
    }

    /** Returns the time after which a disk counts as hanging, if the other disks work. */
    public long diskMs() {
        return 8 * nodeMs / 3;
    }

    /** Returns how long the cluster waits for disks that stall together. By default, clients wait as long. */
    public long sharedStallMs() {
        return 20 * nodeMs;
    }

    /** Returns the session timeout. A raised {@link #nodeMs} lengthens the configured one if necessary. */
    public long sessionMs(long configuredMs) {
        return nodeMs > DEFAULT.nodeMs ? Math.max(configuredMs, 4 * nodeMs) : configuredMs;
    }
}
