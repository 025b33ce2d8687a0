// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.request;

/**
 * How well a node can serve. Kafka's clients stay with a node as long as it keeps their connection open, so a sick node
 * closes connections to make them ask the other nodes.
 */
public enum NodeState {
    SERVING,

    /** Most nodes have lost their leases, so clients would gain nothing from another node's metadata. */
    WITHOUT_CONTROLLER,

    /**
     * The node's metadata may be outdated. It still answers, because the other nodes may be down. But a client that
     * keeps asking for leaders or coordinators is not getting usable ones, and is disconnected.
     */
    STALE,

    /** A disk hangs, and other nodes have taken over. Clients that wait for a response are disconnected too. */
    STALLED;

    /** Returns true if other nodes may serve better. */
    public boolean sendsClientsAway() {
        return this == STALE || this == STALLED;
    }
}
