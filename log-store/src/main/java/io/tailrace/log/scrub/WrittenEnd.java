// SPDX-License-Identifier: Apache-2.0
package io.tailrace.log.scrub;

/**
 * The end of a log's written batches. The active segment may have zeros or a write in progress beyond it.
 *
 * @param offset the log end offset
 * @param epoch the leader epoch of the last batch, or -1 if it is unknown
 */
public record WrittenEnd(long offset, int epoch) {

    /** Limits a scrub to the closed segments. */
    public static final WrittenEnd UNKNOWN = new WrittenEnd(-1, -1);
}
