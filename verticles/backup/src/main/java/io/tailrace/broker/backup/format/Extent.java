// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backup.format;

/**
 * A run of complete batches of one partition, stored in a data object.
 *
 * @param position the byte position in the object, before encryption
 * @param from the first offset that the extent covers; its first batch may begin earlier or, after compaction, later
 * @param to the end offset, exclusive
 * @param level how often these records were merged from smaller extents, or {@link #FINAL}
 */
public record Extent(ObjectId object, int position, int bytes, long from, long to, int level) {

    /** The level of an extent that is not merged with others. */
    public static final int FINAL = -1;

    public Extent atLevel(int changed) {
        return new Extent(object, position, bytes, from, to, changed);
    }
}
