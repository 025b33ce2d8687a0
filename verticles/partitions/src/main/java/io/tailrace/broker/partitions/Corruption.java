// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

/**
 * What a shard has found in the log of an open partition. A finding lasts until the log is deleted, and
 * the partition is opened again as {@link #RECOPYING}.
 */
enum Corruption {
    NONE,
    /** The log replaces a corrupt one, and the replica has not rejoined the ISR yet. */
    RECOPYING,
    FOUND,
    /** The replacement is corrupt too. */
    FOUND_WHILE_RECOPYING;

    boolean isFound() {
        return this == FOUND || this == FOUND_WHILE_RECOPYING;
    }

    boolean isRecopying() {
        return this == RECOPYING || this == FOUND_WHILE_RECOPYING;
    }

    /** Returns the state after damage was found. */
    Corruption onFound() {
        return isRecopying() ? FOUND_WHILE_RECOPYING : FOUND;
    }

    /** Returns the state after the replica has joined the ISR. */
    Corruption onInSync() {
        return isFound() ? FOUND : NONE;
    }
}
