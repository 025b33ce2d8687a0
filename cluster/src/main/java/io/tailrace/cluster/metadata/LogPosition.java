// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

/**
 * The position of an entry in the metadata log.
 *
 * @param term the term of the leader that wrote it
 * @param index starts at 0 and has no gaps
 */
public record LogPosition(long term, long index) {

    /** Before the first entry. */
    public static final LogPosition START = new LogPosition(0, -1);
}
