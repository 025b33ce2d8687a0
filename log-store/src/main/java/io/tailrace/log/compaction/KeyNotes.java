// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import java.nio.ByteBuffer;

/** Receives the keys that {@link KeyIndexing} reads. */
interface KeyNotes {

    /**
     * Adds a record's key. Offsets and ordinals must increase from call to call.
     *
     * @param number the record's ordinal, as in {@link NewestRecords#isNewest}
     * @return false if the index is full
     */
    boolean note(ByteBuffer key, long offset, long number);

    /** Marks all records below {@code offset} as indexed. */
    void coverTo(long offset);
}
