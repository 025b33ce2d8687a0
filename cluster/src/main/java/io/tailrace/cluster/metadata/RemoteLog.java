// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * The metadata of the part of a partition that tiered storage has uploaded to the remote store (docs/decisions/0058).
 * That part has only committed records, and no open transactions.
 *
 * <p>The uploaded objects are described by a list of {@link RemoteSpan}s. To keep the list short, {@value
 * RemoteSpan#FAN_OUT} adjacent spans of one level are merged into one span of the next level, called a group. The
 * oldest group is split again when retention reaches it. So the list grows with the logarithm of the number of objects.
 *
 * @param generation the metadata version at which this remote log was created; it names the log's folder in the store
 * @param startOffset the partition's log start offset, which may lie inside the first span
 * @param endOffset the offset at which the next object begins. A replica may delete local records below it
 * @param lastEpoch the leader epoch of the batch before {@code endOffset}, or -1 if it is unknown
 * @param spans adjacent and in offset order; empty if start and end are equal
 * @param origins the logs of other clusters that this log continues, in offset order; empty unless it was attached
 */
public record RemoteLog(
        long generation,
        long startOffset,
        long endOffset,
        int lastEpoch,
        List<RemoteSpan> spans,
        List<Origin> origins) {
    private static final int SIBLINGS = RemoteSpan.FAN_OUT - 1;

    /**
     * The same partition's log in another cluster's folder. This cluster reads it, and never deletes from it.
     *
     * @param endOffset the objects that end at or below this offset are there, unless an earlier origin has them
     */
    public record Origin(Uuid storeId, Uuid topicId, long generation, long endOffset) {}

    public RemoteLog {
        spans = List.copyOf(spans);
        origins = List.copyOf(origins);
    }

    public RemoteLog(long generation, long startOffset, long endOffset, int lastEpoch, List<RemoteSpan> spans) {
        this(generation, startOffset, endOffset, lastEpoch, spans, List.of());
    }

    /** Returns the origins that have records which are not deleted yet. */
    public List<Origin> neededOrigins() {
        return origins.stream().filter(it -> it.endOffset > startOffset).toList();
    }

    /** Returns true if this log was attached from the topic with this id. */
    public boolean isAttachedFrom(Uuid topicId) {
        return !origins.isEmpty() && origins.getLast().topicId.equals(topicId);
    }

    public static RemoteLog empty(long generation, long offset) {
        return new RemoteLog(generation, offset, offset, -1, List.of());
    }

    /**
     * Returns the total size of the uploaded batches. It may include records at the front that are already below the
     * log start offset.
     */
    public long bytes() {
        return spans.stream().mapToLong(RemoteSpan::bytes).sum();
    }

    /**
     * Returns the entries at the end of this log that will be merged with the next uploaded object into one larger
     * entry, or an empty list if no merge is due. That object must list them in its index. The first entry is never
     * merged, because retention would soon split it again.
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

    /**
     * Returns this log with a newly uploaded object added at its end.
     *
     * @param object must begin at {@link #endOffset}, and its index must list the entries that {@link #nextSiblings}
     *     returns
     */
    public RemoteLog append(RemoteSpan object, int epochOfLastBatch) {
        List<RemoteSpan> members = new ArrayList<>(nextSiblings());
        List<RemoteSpan> next = new ArrayList<>(spans.subList(0, spans.size() - members.size()));
        int level = members.size() / SIBLINGS;
        members.add(object);
        next.add(RemoteSpan.of(level, members));
        return new RemoteLog(generation, startOffset, object.endOffset(), epochOfLastBatch, next, origins);
    }

    /**
     * Returns this log with a higher start offset, and without the uploaded objects that lie entirely below it. An
     * offset beyond the end gives an empty log that starts there.
     */
    public RemoteLog trim(long offset) {
        if (offset > endOffset) {
            return new RemoteLog(generation, offset, offset, -1, List.of(), origins);
        }
        long start = Math.max(startOffset, offset);
        List<RemoteSpan> kept =
                spans.stream().filter(span -> span.endOffset() > start).toList();
        return new RemoteLog(generation, start, endOffset, lastEpoch, kept, origins);
    }

    /**
     * Returns this log with its oldest entry, which summarizes many uploaded objects, replaced by the smaller entries
     * that it was merged from. Retention can then delete them one by one.
     */
    public RemoteLog split(List<RemoteSpan> members) {
        List<RemoteSpan> next = new ArrayList<>(members);
        next.addAll(spans.subList(1, spans.size()));
        return new RemoteLog(generation, startOffset, endOffset, lastEpoch, next, origins).trim(startOffset);
    }
}
