// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.coordinator;

import org.jspecify.annotations.Nullable;

/**
 * A record's key and value as they go into a record batch.
 *
 * @param value null for a tombstone
 */
@SuppressWarnings("ArrayRecordComponent")
public record EncodedRecord(byte[] key, byte @Nullable [] value) {

    /** An upper bound for a record's overhead in a batch: length, attributes, deltas and header count. */
    private static final int OVERHEAD_BYTES = 32;

    /** Returns an upper bound for the bytes that this record adds to a batch. */
    public int sizeBytes() {
        return OVERHEAD_BYTES + key.length + (value == null ? 0 : value.length);
    }
}
