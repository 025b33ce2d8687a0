// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiered;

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
 * A group whose last object is missing or damaged. Only that object lists the other members, so they are found by their
 * names. The loss of one object then costs only its own records. Methods block.
 */
record LostGroup(ClusterFolder folder, LogFolder log, RemoteSpan group) {

    /** Returns empty if the folder lacks further objects of the group, or has orphans among them. */
    Optional<List<RemoteSpan>> findMembers() throws IOException {
        LongStream.Builder listed = LongStream.builder(); // a group can have a million objects, so no names are kept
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

    /** Visits the finished objects of the group, apart from its last one. */
    private void forEachLeaf(Consumer<LogFolder.Leaf> visitor) throws IOException {
        folder.list(log.name(), name -> LogFolder.Leaf.parse(name)
                .filter(leaf -> leaf.endOffset() > group.startOffset() && leaf.endOffset() < group.endOffset())
                .filter(leaf -> !leaf.isUnfinished())
                .ifPresent(visitor));
    }
}
