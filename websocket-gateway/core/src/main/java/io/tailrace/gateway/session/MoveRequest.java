// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.session;

import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;

/**
 * A node's request that a client continue at another node.
 *
 * @param withinMs the time that the client may take
 * @param below the client may move only to a node with fewer connections
 * @param targets the ids of the nodes that may take the client
 */
public record MoveRequest(Reason reason, long withinMs, OptionalLong below, Set<Integer> targets) {

    /** Why a node asks its clients to move. */
    public enum Reason {
        STOPPING,
        /** The node has lost its lease, so it may be cut off. */
        ISOLATED,
        /** The node has more connections than another. */
        REBALANCE;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
