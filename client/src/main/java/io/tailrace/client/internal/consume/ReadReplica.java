// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.consume;

/** The follower to which a partition's leader has redirected this client (KIP-392). Times are on the steady clock. */
final class ReadReplica {

    /** How long a redirection lasts. The leader then chooses again, in case the follower has fallen behind. */
    static final long EXPIRY_MS = 60_000;

    /** How long the leader serves after a follower has failed. It would otherwise name the same follower at once. */
    static final long AVOID_MS = 2_000;

    private static final int NONE = -1;

    private int node = NONE;
    private long expiryMs;
    private long avoidUntilMs = Long.MIN_VALUE;

    /** Returns the node to fetch from. */
    int choose(int leader, long nowMs) {
        if (node == leader || nowMs >= expiryMs) {
            node = NONE;
        }
        return node == NONE ? leader : node;
    }

    void redirect(int follower, long nowMs) {
        node = follower;
        expiryMs = nowMs + EXPIRY_MS;
    }

    /** Returns to the leader after a failed fetch. Returns true if that fetch went to a follower. */
    boolean fail(long nowMs) {
        if (node == NONE) {
            return false;
        }
        node = NONE;
        avoidUntilMs = nowMs + AVOID_MS;
        return true;
    }

    boolean acceptsRedirect(long nowMs) {
        return nowMs >= avoidUntilMs;
    }
}
