// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

/** How far a record is with a share group. */
public enum DeliveryState {
    /** Waits for a consumer, whether it has been with one or not. */
    AVAILABLE(0),
    /** Locked for one consumer. */
    ACQUIRED(1),
    /** Accepted. */
    ACKNOWLEDGED(2),
    /** Rejected or given up after too many deliveries, and on its way to the dead letters. */
    ARCHIVING(3),
    /** Rejected, given up after too many deliveries, or not there at all. */
    ARCHIVED(4);

    private final byte code;

    DeliveryState(int code) {
        this.code = (byte) code;
    }

    /** Kafka's number. */
    public byte code() {
        return code;
    }

    /** Whether nothing more is to be done about the record. */
    public boolean isFinal() {
        return this == ACKNOWLEDGED || this == ARCHIVED;
    }

    /** By Kafka's number. Locks do not survive a change of leader. */
    static DeliveryState of(byte code) {
        return switch (code) {
            case 0, 1 -> AVAILABLE;
            case 2 -> ACKNOWLEDGED;
            case 3 -> ARCHIVING;
            default -> ARCHIVED;
        };
    }
}
