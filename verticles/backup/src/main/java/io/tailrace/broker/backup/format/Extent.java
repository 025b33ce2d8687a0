// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

import java.util.List;

/**
 * A run of complete batches of one partition, stored in a data object.
 *
 * @param position the byte position in the object, before encryption
 * @param from the first offset that the extent covers; its first batch may begin earlier or, after compaction, later
 * @param to the end offset, exclusive
 * @param level how often these records were merged from smaller extents, or {@link #FINAL}
 * @param committed the producers whose transaction is open at the end of the extent, but is known to be committed. Only
 *     an attached topic has such transactions, because their markers may never have been uploaded
 */
public record Extent(ObjectId object, int position, int bytes, long from, long to, int level, List<Long> committed) {

    /** The level of an extent that is not merged with others. */
    public static final int FINAL = -1;

    public Extent(ObjectId object, int position, int bytes, long from, long to, int level) {
        this(object, position, bytes, from, to, level, List.of());
    }

    public Extent atLevel(int changed) {
        return new Extent(object, position, bytes, from, to, changed, committed);
    }
}
