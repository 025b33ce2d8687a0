// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.compaction;

import java.nio.ByteBuffer;

/** Knows which records of a log have no newer one of their key. */
interface NewestRecords {

    /** All records below this offset (exclusive) were looked at; those above are not to be judged. */
    long endOffset();

    /** @param number of the record, counted from the log's first one, deleted records of a batch left out */
    boolean isNewest(ByteBuffer key, long offset, long number);
}
