// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log;

/** The source of appended batches. It determines how they are validated. */
public enum AppendOrigin {
    /** A producer. Batches are fully validated, and get offsets and a leader epoch. */
    CLIENT,
    /**
     * The WebSocket gateway, on behalf of browsers. It is validated like a producer, but may resend records much later
     * and grouped into different batches; see {@link io.tailrace.log.producer.ProducerStates}.
     */
    GATEWAY,
    /** A coordinator on this node, or a transaction marker. The batches get offsets, and may be control batches. */
    COORDINATOR,
    /** A follower that copies its leader's log. Offsets and epochs are kept; only integrity and order are checked. */
    REPLICATION;

    /** Returns true for producers and the gateway, whose batches are fully validated. */
    public boolean isProducer() {
        return this == CLIENT || this == GATEWAY;
    }
}
