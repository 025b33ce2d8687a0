// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImportState;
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
 * A view of the mirror's durable state in one cluster image. The state consists of key-value entries, called marks,
 * which {@link OwnCluster#mark} changes.
 *
 * <p>A topic's keys begin with its id, so a topic that is deleted and mirrored again starts without any state.
 */
record MirrorMarks(ClusterImage image) {
    /**
     * The key that lists the source's selected topics that do not exist here. It is stored because a forced switch must
     * report them without asking the source.
     */
    static final String UNCOPIED = "uncopied";

    /** The key that describes any other data that the mirror could not copy, for the report of a forced switch. */
    static final String PROBLEMS = "problems";

    /** The value that stands for a missing entry. Storing it removes the entry. */
    static final String NONE = "";

    private static final String HALT = "halt";
    private static final String GROUP = "group";
    private static final String SHARE_GROUP = "share";
    private static final String BACK = "back";
    private static final String ABORT = "abort";
    private static final String SOURCE_END = "end";

    /** Returns the metadata key that stores why a partition is not copied, as the name of a {@link Halt}. */
    static String haltKey(Uuid topicId, int partition) {
        return topicId + "/" + HALT + "/" + partition;
    }

    /**
     * Returns the metadata key that stores the source's end offset at the time when copying failed. It shows how many
     * records are missing if the source is lost later.
     */
    static String sourceEndKey(Uuid topicId, int partition) {
        return topicId + "/" + SOURCE_END + "/" + partition;
    }

    /**
     * Returns the metadata key that stores a hash of the offsets that the mirror has committed for a group; see
     * {@link GroupPlan}.
     */
    static String groupKey(Uuid topicId, SourceGroup.Key group) {
        return topicId + "/" + (group.isShare() ? SHARE_GROUP : GROUP) + "/" + group.id();
    }

    /** Returns the metadata key that stores the sum of the source's end offsets after {@code tailrace mirror back}. */
    static String backKey(Uuid topicId) {
        return topicId + "/" + BACK;
    }

    /**
     * Returns the key of a metadata flag that a forced switch sets first. It is removed when the source's open
     * transactions have been aborted in this topic.
     */
    static String abortKey(Uuid topicId) {
        return topicId + "/" + ABORT;
    }

    /** Returns the topic that a key belongs to. */
    static Uuid topicId(String key) {
        return Uuid.fromString(key.substring(0, key.indexOf('/')));
    }

    /** Returns the value stored under a key, or {@link #NONE}. */
    String get(String key) {
        return all().getOrDefault(key, NONE);
    }

    @Nullable
    Halt halt(Uuid topicId, int partition) {
        String name = get(haltKey(topicId, partition));
        return name.equals(NONE) ? null : Halt.valueOf(name);
    }

    /** Returns the source's end offset that was stored when copying failed, or -1. */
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

    /**
     * Returns the sum of the source's end offsets at the time of the switch, or of the last
     * {@code tailrace mirror back}. A higher sum means that the source has records that are missing here.
     */
    long knownSourceEnd(TopicImage topic) {
        String back = get(backKey(topic.id()));
        return back.equals(NONE) ? ImportState.of(topic).orElseThrow().switchedAt() : Long.parseLong(back);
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

    /**
     * Returns the changes that remove obsolete entries: all of a deleted topic, and those that a switched topic no
     * longer needs.
     */
    Map<String, String> obsolete() {
        Map<String, String> changes = new HashMap<>();
        for (String key : all().keySet()) {
            String[] parts = key.split("/", 3);
            if (parts.length > 1
                    && image.topic(topicId(key))
                            .filter(it -> ImportState.follows(it) || parts[1].equals(BACK) || parts[1].equals(ABORT))
                            .isEmpty()) {
                changes.put(key, NONE);
            }
        }
        return changes;
    }

    private Map<String, String> all() {
        return image.configs(ImportState.MARKS);
    }
}
