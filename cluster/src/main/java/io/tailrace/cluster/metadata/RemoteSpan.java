// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;

/**
 * An entry of a {@link RemoteLog}: one object, or a group of {@value #FAN_OUT} spans of the next lower level. The last
 * object of a group lists the other members in its index, so a group needs no object of its own.
 *
 * @param level 0 for one object
 * @param endOffset exclusive
 * @param bytes the size of all batches
 * @param maxTimestampMs the greatest timestamp; an object without timestamps counts with the time of its upload
 * @param object the last object, which ends at {@code endOffset}
 */
public record RemoteSpan(
        int level, long startOffset, long endOffset, long bytes, long maxTimestampMs, ObjectRef object) {
    /** The number of spans in a group. It is part of the store's format, and must not change. */
    public static final int FAN_OUT = 16;

    /**
     * Identifies an object among those with the same end offset, and locates its index.
     *
     * @param leaderEpoch the epoch of the leader that uploaded it
     * @param nonce random, so that no name is written twice
     * @param recordBytes the size of its batches, which the index follows
     */
    public record ObjectRef(int leaderEpoch, long nonce, int recordBytes, int indexBytes) {}

    /** Returns the span that covers adjacent spans. */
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
