// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

/** The source of an append's batches, which decides how much of them is checked. */
public enum AppendOrigin {
    /** A producer: everything is checked, offsets and leader epoch are assigned. */
    CLIENT,
    /**
     * The gateway, for pages: as a producer, but one whose records may come again in other batches than before, and long after; see {@link
     * io.tailrace.log.producer.ProducerStates}.
     */
    GATEWAY,
    /** A coordinator of this node, or a transaction marker: offsets are assigned, control batches are allowed. */
    COORDINATOR,
    /** A leader's log, copied by a follower: offsets and epochs stand as they are, only integrity and order are checked. */
    REPLICATION;

    /** Whether the source is a producer of some kind, so that its batches are fully checked. */
    public boolean isProducer() {
        return this == CLIENT || this == GATEWAY;
    }
}
