// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

/** A node's lease at one moment, and metadata that is at least as new. If the lease is valid, the image has every fencing of the node. */
public record Standing(ClusterImage image, Lease lease) {

    /** Returns true if the lease is valid. Otherwise the image may be outdated, and a topic that it lacks may exist. */
    public boolean isCurrent() {
        return lease == Lease.HELD || lease == Lease.DEMOTED;
    }

    /** Returns true if the lease has ended, and no prompt renewal can be expected. */
    public boolean hasLostLease() {
        return lease == Lease.LOST_BY_MOST || lease == Lease.LOST;
    }

    /** Returns true if the node should send its clients to other nodes. */
    public boolean isCutOff() {
        return lease == Lease.LOST;
    }
}
