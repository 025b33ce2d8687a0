// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.transaction;

import java.util.Optional;

/**
 * The state of a transactional id; numbers and names are Kafka's, in its log and in its tools.
 *
 * <pre>
 *   EMPTY ──> ONGOING ──> PREPARE_COMMIT ──> COMPLETE_COMMIT ──> ONGOING ...
 *                    └──> PREPARE_ABORT ───> COMPLETE_ABORT ───> ONGOING ...
 * </pre>
 *
 * A PREPARE status in the log decides the outcome; only the markers remain to be written.
 */
public enum TransactionStatus {
    EMPTY(0, "Empty"),
    ONGOING(1, "Ongoing"),
    PREPARE_COMMIT(2, "PrepareCommit"),
    PREPARE_ABORT(3, "PrepareAbort"),
    COMPLETE_COMMIT(4, "CompleteCommit"),
    COMPLETE_ABORT(5, "CompleteAbort");

    private final byte id;
    private final String kafkaName;

    TransactionStatus(int id, String kafkaName) {
        this.id = (byte) id;
        this.kafkaName = kafkaName;
    }

    /** Returns the code in the log record. */
    public byte id() {
        return id;
    }

    /** Returns the name that Kafka's responses and tools use. */
    public String protocolName() {
        return kafkaName;
    }

    static TransactionStatus of(byte id) {
        for (TransactionStatus status : values()) {
            if (status.id == id) {
                return status;
            }
        }
        throw new IllegalArgumentException("unknown transaction status " + id);
    }

    /** Returns the status with this Kafka name, or empty. */
    public static Optional<TransactionStatus> named(String kafkaName) {
        for (TransactionStatus status : values()) {
            if (status.kafkaName.equals(kafkaName)) {
                return Optional.of(status);
            }
        }
        return Optional.empty();
    }

    /** Returns true if the outcome is decided, but not all markers are written. */
    public boolean isEnding() {
        return this == PREPARE_COMMIT || this == PREPARE_ABORT;
    }
}
