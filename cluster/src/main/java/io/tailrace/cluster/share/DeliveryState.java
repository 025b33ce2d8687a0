// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

/** The delivery state of a record in a share group. */
public enum DeliveryState {
    /** Waits for its first or next delivery. */
    AVAILABLE(0),
    /** Locked for one consumer. */
    ACQUIRED(1),
    /** Accepted. */
    ACKNOWLEDGED(2),
    /** Rejected or over the delivery limit, and not yet written to the dead-letter topic. */
    ARCHIVING(3),
    /** Rejected, over the delivery limit, or an offset without a record. */
    ARCHIVED(4);

    private final byte code;

    DeliveryState(int code) {
        this.code = (byte) code;
    }

    /** Returns Kafka's code for this state. */
    public byte code() {
        return code;
    }

    /**
     * Returns true if the record is finished: it will neither be delivered again nor written to the dead-letter topic.
     */
    public boolean isFinal() {
        return this == ACKNOWLEDGED || this == ARCHIVED;
    }

    /** Parses Kafka's code. ACQUIRED becomes AVAILABLE, because locks do not survive a change of leader. */
    static DeliveryState of(byte code) {
        return switch (code) {
            case 0, 1 -> AVAILABLE;
            case 2 -> ACKNOWLEDGED;
            case 3 -> ARCHIVING;
            default -> ARCHIVED;
        };
    }
}
