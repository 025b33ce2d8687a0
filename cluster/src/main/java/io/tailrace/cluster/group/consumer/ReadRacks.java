// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group.consumer;

/**
 * The racks in which assignors consider a partition local. They never depend on the current leader or the ISR, so that
 * a failover moves no partition.
 */
public enum ReadRacks {
    /** Assignors ignore racks. */
    NONE,
    /** The rack of the preferred leader. */
    LEADER,
    /** The racks of all replicas, for groups that read from followers. */
    REPLICAS
}
