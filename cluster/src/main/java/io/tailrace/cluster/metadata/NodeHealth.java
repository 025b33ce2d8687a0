// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;

/**
 * The state of a node's disks and links, as it reports them in its heartbeats.
 *
 * @param diskMs the typical time of a small, synced write on its slowest disk
 * @param unreachable the nodes that do not respond to its pings
 */
public record NodeHealth(long diskMs, List<Integer> unreachable) {

    /** The feature that a node reports if it sends and answers pings. Its level is never raised. */
    public static final String FEATURE = "node.health";

    public NodeHealth {
        unreachable = List.copyOf(unreachable);
    }
}
