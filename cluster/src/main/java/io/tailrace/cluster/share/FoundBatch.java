// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.share;

/**
 * The offsets of one batch of the log, both inclusive.
 *
 * @param readable false if no consumer is to see it: a marker, or part of an aborted transaction for a group that reads
 *     committed records
 * @param keys needed only for a group with key ordering
 */
public record FoundBatch(long first, long last, boolean readable, RecordKeys keys) {

    public FoundBatch(long first, long last, boolean readable) {
        this(first, last, readable, RecordKeys.NONE);
    }
}
