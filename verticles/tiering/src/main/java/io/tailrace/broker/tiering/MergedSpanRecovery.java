// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import io.tailrace.cluster.metadata.RemoteSpan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Rebuilds the members of a merged span whose last object is missing or damaged. Normally the index of that object
 * lists the members; this class finds them from the object names in the folder instead. Thus losing one object loses
 * only the records in it. The methods do blocking I/O.
 */
record MergedSpanRecovery(ClusterFolder folder, LogFolder log, RemoteSpan group) {

    /**
     * Returns the spans that the merged span consists of. Returns empty if they cannot be determined, because more
     * objects are missing or the folder has unregistered objects in the same offset range.
     */
    Optional<List<RemoteSpan>> findMembers() throws IOException {
        // Keep only the end offsets, not the names, because a merged span can cover a million objects.
        LongStream.Builder listed = LongStream.builder();
        forEachLeaf(leaf -> listed.add(leaf.endOffset()));
        long[] ends = listed.build().sorted().toArray();
        if (ends.length != group.objectCount() - 1) {
            return Optional.empty();
        }
        long objectsPerMember = group.objectCount() / RemoteSpan.FAN_OUT;
        Map<Long, LogFolder.Leaf> lastOfMembers = new TreeMap<>();
        forEachLeaf(leaf -> {
            int index = Arrays.binarySearch(ends, leaf.endOffset());
            if (index >= 0 && (index + 1) % objectsPerMember == 0) {
                lastOfMembers.put(leaf.endOffset(), leaf);
            }
        });
        int level = group.level() - 1;
        List<RemoteSpan> members = new ArrayList<>();
        long offset = group.startOffset();
        long bytes = group.bytes();
        for (LogFolder.Leaf leaf : lastOfMembers.values()) {
            RemoteSpan member = folder.span(log, leaf, level);
            if (member.startOffset() != offset) {
                return Optional.empty();
            }
            members.add(member);
            offset = member.endOffset();
            bytes -= member.bytes();
        }
        members.add(new RemoteSpan(level, offset, group.endOffset(), bytes, group.maxTimestampMs(), group.object()));
        return members.size() == RemoteSpan.FAN_OUT ? Optional.of(members) : Optional.empty();
    }

    /** Visits each completely uploaded object in the merged span's offset range, except the last object. */
    private void forEachLeaf(Consumer<LogFolder.Leaf> visitor) throws IOException {
        folder.listObjects(log, leaf -> {
            if (leaf.endOffset() > group.startOffset()
                    && leaf.endOffset() < group.endOffset()
                    && !leaf.isUnfinished()) {
                visitor.accept(leaf);
            }
        });
    }
}
