// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

/** The source of appended batches. It determines how they are validated. */
public enum AppendOrigin {
    /** A producer. Batches are fully validated, and get offsets and a leader epoch. */
    CLIENT,
    /**
     * The gateway, on behalf of browsers. Like a producer, but it may resend records much later and in different
     * batches; see {@link io.tailrace.log.producer.ProducerStates}.
     */
    GATEWAY,
    /** A coordinator of this node, or a transaction marker: offsets are assigned, control batches are allowed. */
    COORDINATOR,
    /** A follower that copies its leader's log. Offsets and epochs are kept; only integrity and order are checked. */
    REPLICATION;

    /** Returns true for producers and the gateway, whose batches are fully validated. */
    public boolean isProducer() {
        return this == CLIENT || this == GATEWAY;
    }
}
