// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import java.nio.ByteBuffer;

/** An index of record keys for compaction, which {@link KeyIndexing} fills. */
interface KeyNotes {

    /**
     * Adds a record's key. Offsets and ordinals must increase from call to call.
     *
     * @param number the record's ordinal, which counts the records that are still in the log
     * @return false if the index is full
     */
    boolean note(ByteBuffer key, long offset, long number);

    /** Marks all records below {@code offset} as indexed. */
    void coverTo(long offset);
}
