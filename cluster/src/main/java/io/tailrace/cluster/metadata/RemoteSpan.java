// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;

/**
 * An offset range of a partition in the remote store. A span of level 0 is one uploaded object. A span of a higher
 * level, called a group, summarizes {@value #FAN_OUT} adjacent spans of the level below. The last object of a group
 * lists the group's other spans in its index, so a group needs no object of its own.
 *
 * @param endOffset exclusive
 * @param bytes the size of all batches
 * @param maxTimestampMs the greatest timestamp; for an object without timestamps, the time of its upload is used
 * @param object the last object of the range, which ends at {@code endOffset}
 */
public record RemoteSpan(
        int level, long startOffset, long endOffset, long bytes, long maxTimestampMs, ObjectRef object) {
    /**
     * The number of adjacent spans that are merged into one span of the next level. It is part of the remote store's
     * format, and must not change.
     */
    public static final int FAN_OUT = 16;

    /**
     * Identifies an object in the remote store among those with the same end offset. An object consists of record
     * batches, followed by an index.
     *
     * @param leaderEpoch the epoch of the leader that uploaded it
     * @param nonce random, so that no object name is written twice
     * @param recordBytes the size of the batches, and thus the position of the index
     */
    public record ObjectRef(int leaderEpoch, long nonce, int recordBytes, int indexBytes) {}

    /**
     * Returns one span of the given level that summarizes these adjacent spans: their offset range, total size and
     * greatest timestamp.
     */
    public static RemoteSpan of(int level, List<RemoteSpan> members) {
        return new RemoteSpan(
                level,
                members.getFirst().startOffset,
                members.getLast().endOffset,
                members.stream().mapToLong(RemoteSpan::bytes).sum(),
                members.stream().mapToLong(RemoteSpan::maxTimestampMs).max().orElseThrow(),
                members.getLast().object);
    }

    public boolean isGroup() {
        return level > 0;
    }

    public long objectCount() {
        return (long) Math.pow(FAN_OUT, level);
    }
}
