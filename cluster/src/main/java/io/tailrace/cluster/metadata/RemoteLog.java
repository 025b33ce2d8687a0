// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.ArrayList;
import java.util.List;

/**
 * The part of a partition that is in the remote store (docs/decisions/0058). It has committed records of decided
 * transactions only.
 *
 * <p>New objects are folded into groups, and the oldest group is split again when retention reaches it. So the number of
 * spans grows with the logarithm of the number of objects.
 *
 * @param generation the metadata version at which this log began; it names the log's folder in the store
 * @param startOffset the partition's log start offset, which may lie inside the first span
 * @param endOffset the offset at which the next object begins. A replica may delete local records below it
 * @param lastEpoch the leader epoch of the batch before {@code endOffset}, or -1 if it is unknown
 * @param spans adjacent and in offset order; empty if start and end are equal
 */
public record RemoteLog(long generation, long startOffset, long endOffset, int lastEpoch, List<RemoteSpan> spans) {
    private static final int SIBLINGS = RemoteSpan.FAN_OUT - 1;

    public RemoteLog {
        spans = List.copyOf(spans);
    }

    public static RemoteLog empty(long generation, long offset) {
        return new RemoteLog(generation, offset, offset, -1, List.of());
    }

    /** Returns the size of the spans, of which the first may have deleted records. */
    public long bytes() {
        return spans.stream().mapToLong(RemoteSpan::bytes).sum();
    }

    /**
     * Returns the last spans if the next object completes groups with them. That object must list them in its index. The
     * first span joins no group, because retention would split it again.
     */
    public List<RemoteSpan> nextSiblings() {
        int from = spans.size();
        for (int level = 0; from > SIBLINGS && allHaveLevel(spans.subList(from - SIBLINGS, from), level); level++) {
            from -= SIBLINGS;
        }
        return spans.subList(from, spans.size());
    }

    private static boolean allHaveLevel(List<RemoteSpan> spans, int level) {
        return spans.stream().allMatch(span -> span.level() == level);
    }

    /** @param object begins at {@link #endOffset}, and lists {@link #nextSiblings} */
    public RemoteLog append(RemoteSpan object, int epochOfLastBatch) {
        List<RemoteSpan> members = new ArrayList<>(nextSiblings());
        List<RemoteSpan> next = new ArrayList<>(spans.subList(0, spans.size() - members.size()));
        int level = members.size() / SIBLINGS;
        members.add(object);
        next.add(RemoteSpan.of(level, members));
        return new RemoteLog(generation, startOffset, object.endOffset(), epochOfLastBatch, next);
    }

    /** Raises the start offset, even beyond the end, and drops the spans below it. */
    public RemoteLog trim(long offset) {
        if (offset > endOffset) {
            return empty(generation, offset);
        }
        long start = Math.max(startOffset, offset);
        List<RemoteSpan> kept =
                spans.stream().filter(span -> span.endOffset() > start).toList();
        return new RemoteLog(generation, start, endOffset, lastEpoch, kept);
    }

    /** Replaces the first span, a group, with its members. */
    public RemoteLog split(List<RemoteSpan> members) {
        List<RemoteSpan> next = new ArrayList<>(members);
        next.addAll(spans.subList(1, spans.size()));
        return new RemoteLog(generation, startOffset, endOffset, lastEpoch, next).trim(startOffset);
    }
}
