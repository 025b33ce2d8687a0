// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

/** The reason why a partition is not copied until the operator acts. The names are stored in the metadata. */
enum Halt {
    MISSED_TOMBSTONES(
            "The copy lagged for longer than delete.retention.ms, and may lack tombstones."
                    + " Delete it, and the mirror copies it again. If that takes too long, raise the setting at the source first."),
    SOURCE_LOST_RECORDS("The source has lost records that this copy has."
            + " Keep them with tailrace mirror switch --force, or drop them with tailrace mirror truncate."),
    /**
     * The operator has agreed to drop the records that the source has lost. Copying continues, and the leader removes
     * this state from the metadata after the truncation.
     */
    TRUNCATING("The copy is being truncated to the source.");

    private final String message;

    Halt(String message) {
        this.message = message;
    }

    String message() {
        return message;
    }
}
