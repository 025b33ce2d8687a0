// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import java.nio.ByteBuffer;

/** Determines whether a record is the newest one with its key. */
interface NewestRecords {

    /** Returns the exclusive end of the indexed range. Records from this offset on must be retained. */
    long endOffset();

    /**
     * Returns true if no later record in the indexed range has this key.
     *
     * @param number the record's ordinal among the records that are still in the log
     */
    boolean isNewest(ByteBuffer key, long offset, long number);
}
