// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MirrorState;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The mirror's findings that survive restarts, as one image has them. {@link OwnCluster#mark} changes them.
 *
 * <p>The keys of a topic begin with its id, so a copy that is deleted and mirrored again starts without marks.
 */
record MirrorMarks(ClusterImage image) {
    /** The key of the chosen topics that had no copy in the last round. A forced switch cannot ask the source for them. */
    static final String UNCOPIED = "uncopied";

    /** The key of the other data that the last complete round could not copy, as sentences. A forced switch reports them too. */
    static final String PROBLEMS = "problems";

    /** The value that removes a mark. */
    static final String NONE = "";

    private static final String HALT = "halt";
    private static final String GROUP = "group";
    private static final String SHARE_GROUP = "share";
    private static final String BACK = "back";
    private static final String ABORT = "abort";
    private static final String SOURCE_END = "end";

    /** The value is the name of a {@link Halt}. */
    static String haltKey(Uuid topicId, int partition) {
        return topicId + "/" + HALT + "/" + partition;
    }

    /** The value is an offset that the source had reached when copying failed. It shows missing records after the source is lost. */
    static String sourceEndKey(Uuid topicId, int partition) {
        return topicId + "/" + SOURCE_END + "/" + partition;
    }

    /** The value identifies the offsets that the mirror has committed; see {@link GroupPlan}. */
    static String groupKey(Uuid topicId, SourceGroup.Key group) {
        return topicId + "/" + (group.isShare() ? SHARE_GROUP : GROUP) + "/" + group.id();
    }

    /** The value is the sum of the source's end offsets after {@code mirror back}. */
    static String backKey(Uuid topicId) {
        return topicId + "/" + BACK;
    }

    /** The mark exists from before a forced switch until the source's open transactions are aborted here. */
    static String abortKey(Uuid topicId) {
        return topicId + "/" + ABORT;
    }

    /** Returns the topic that a key belongs to. */
    static Uuid topicId(String key) {
        return Uuid.fromString(key.substring(0, key.indexOf('/')));
    }

    /** Returns {@link #NONE} if there is no such mark. */
    String get(String key) {
        return all().getOrDefault(key, NONE);
    }

    @Nullable
    Halt halt(Uuid topicId, int partition) {
        String name = get(haltKey(topicId, partition));
        return name.equals(NONE) ? null : Halt.valueOf(name);
    }

    /** Returns the value of {@link #sourceEndKey}, or -1. */
    long sourceEnd(Uuid topicId, int partition) {
        String offset = get(sourceEndKey(topicId, partition));
        return offset.equals(NONE) ? -1 : Long.parseLong(offset);
    }

    /** Returns the halted partitions of a topic, by index. */
    Map<Integer, Halt> halts(TopicImage topic) {
        Map<Integer, Halt> halts = new TreeMap<>();
        topic.partitions().forEach(it -> Optional.ofNullable(halt(topic.id(), it.index()))
                .ifPresent(halt -> halts.put(it.index(), halt)));
        return halts;
    }

    /** Returns true if a forced switch has not aborted the source's transactions in this topic yet. */
    boolean awaitsAbort(TopicImage topic) {
        return !get(abortKey(topic.id())).equals(NONE);
    }

    /** Returns the sum of the source's end offsets up to which this cluster has the records of a switched topic. */
    long knownSourceEnd(TopicImage topic) {
        String back = get(backKey(topic.id()));
        return back.equals(NONE) ? MirrorState.of(topic).orElseThrow().switchedAt() : Long.parseLong(back);
    }

    /** Returns the groups for which the mirror has committed offsets in these topics. */
    Set<SourceGroup.Key> groups(List<TopicImage> topics) {
        Set<String> ids = topics.stream().map(it -> it.id().toString()).collect(Collectors.toSet());
        Set<SourceGroup.Key> groups = new HashSet<>();
        for (String key : all().keySet()) {
            String[] parts = key.split("/", 3);
            if (ids.contains(parts[0]) && (parts[1].equals(GROUP) || parts[1].equals(SHARE_GROUP))) {
                groups.add(new SourceGroup.Key(parts[2], parts[1].equals(SHARE_GROUP)));
            }
        }
        return groups;
    }

    /** Returns the changes that remove the marks of deleted topics, and those that end with a switch. */
    Map<String, String> obsolete() {
        Map<String, String> changes = new HashMap<>();
        for (String key : all().keySet()) {
            String[] parts = key.split("/", 3);
            if (parts.length > 1
                    && image.topic(topicId(key))
                            .filter(it -> MirrorState.follows(it) || parts[1].equals(BACK) || parts[1].equals(ABORT))
                            .isEmpty()) {
                changes.put(key, NONE);
            }
        }
        return changes;
    }

    private Map<String, String> all() {
        return image.configs(MirrorState.MARKS);
    }
}
