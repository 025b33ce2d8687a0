// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.group;

import io.tailrace.cluster.coordinator.Batch;
import io.tailrace.cluster.coordinator.JournaledMap;
import io.tailrace.cluster.coordinator.UndoJournal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The offsets of all groups that one {@code __consumer_offsets} partition stores. Offsets that a producer has committed
 * in a transaction that is still open are called <em>staged</em>.
 *
 * <p>Staged offsets become visible when their transaction commits. Until then, requests for stable offsets get an error
 * that clients retry. A transaction's offsets are applied in the order in which they were staged.
 */
public final class OffsetTable {

    private record Staged(long producerId, String groupId, TopicPartition partition) {}

    private static final Comparator<TopicPartition> ORDER =
            Comparator.comparing(TopicPartition::topic).thenComparing(TopicPartition::partition);

    /**
     * The estimated heap size of an offset without metadata: a map entry, its partition and its value. Topic names and
     * ids are shared.
     */
    private static final int OFFSET_BYTES = 128;

    /**
     * The estimated heap size of an offset that is pending in an open transaction. It is higher than that of a
     * committed offset, because it is in two maps.
     */
    private static final int STAGED_OFFSET_BYTES = 3 * OFFSET_BYTES;

    private static final int STRING_BYTES = 48;

    private final UndoJournal journal;
    private final JournaledMap<String, JournaledMap<TopicPartition, CommittedOffset>> committed;
    private final JournaledMap<Long, JournaledMap<Staged, CommittedOffset>> staged;

    /**
     * The ids of the producers that have a pending transactional offset, by group and partition. Holds no empty set or
     * map.
     */
    private final JournaledMap<String, JournaledMap<TopicPartition, Set<Long>>> stagers;

    OffsetTable(UndoJournal journal) {
        this.journal = journal;
        this.committed = new JournaledMap<>(journal);
        this.staged = new JournaledMap<>(journal);
        this.stagers = new JournaledMap<>(journal);
    }

    /** Applies one offset record; a null {@code offset} is a tombstone. */
    void apply(String groupId, TopicPartition partition, @Nullable CommittedOffset offset, long producerId) {
        if (offset == null) {
            remove(groupId, partition);
        } else if (producerId == Batch.NO_PRODUCER_ID) {
            put(groupId, partition, offset);
        } else {
            stage(new Staged(producerId, groupId, partition), offset);
        }
    }

    private void stage(Staged key, CommittedOffset offset) {
        JournaledMap<Staged, CommittedOffset> mine = staged.get(key.producerId());
        if (mine == null) {
            mine = new JournaledMap<>(journal, (unused, value) -> STAGED_OFFSET_BYTES + metadataBytes(value));
            staged.put(key.producerId(), mine);
        }
        if (mine.put(key, offset) == null) {
            JournaledMap<TopicPartition, Set<Long>> ofGroup = stagers.get(key.groupId());
            if (ofGroup == null) {
                ofGroup = new JournaledMap<>(journal);
                stagers.put(key.groupId(), ofGroup);
            }
            Set<Long> producers = new HashSet<>(stagers(key.groupId(), key.partition()));
            producers.add(key.producerId());
            ofGroup.put(key.partition(), Set.copyOf(producers));
        }
    }

    /**
     * Updates the index by group and partition, after a pending transactional offset was removed from {@link #staged}.
     */
    private void unstaged(Staged key) {
        JournaledMap<TopicPartition, Set<Long>> ofGroup = stagers.get(key.groupId());
        if (ofGroup == null) {
            return;
        }
        Set<Long> producers = new HashSet<>(stagers(key.groupId(), key.partition()));
        producers.remove(key.producerId());
        if (!producers.isEmpty()) {
            ofGroup.put(key.partition(), Set.copyOf(producers));
            return;
        }
        ofGroup.remove(key.partition());
        if (ofGroup.isEmpty()) {
            stagers.remove(key.groupId());
        }
    }

    private Set<Long> stagers(String groupId, TopicPartition partition) {
        JournaledMap<TopicPartition, Set<Long>> ofGroup = stagers.get(groupId);
        Set<Long> producers = ofGroup == null ? null : ofGroup.get(partition);
        return producers == null ? Set.of() : producers;
    }

    private void put(String groupId, TopicPartition partition, CommittedOffset offset) {
        JournaledMap<TopicPartition, CommittedOffset> offsets = committed.get(groupId);
        if (offsets == null) {
            offsets = new JournaledMap<>(journal, (unused, value) -> OFFSET_BYTES + metadataBytes(value));
            committed.put(groupId, offsets);
        }
        offsets.put(partition, offset);
    }

    /** Estimates the heap size of an offset's metadata, at two bytes per character. */
    private static long metadataBytes(CommittedOffset offset) {
        String metadata = offset.metadata();
        return metadata.isEmpty() ? 0 : STRING_BYTES + 2L * metadata.length();
    }

    /**
     * Removes a committed offset. As in Kafka, this also removes the group's pending transactional offsets for that
     * partition.
     */
    private void remove(String groupId, TopicPartition partition) {
        JournaledMap<TopicPartition, CommittedOffset> offsets = committed.get(groupId);
        if (offsets != null) {
            offsets.remove(partition);
            if (offsets.isEmpty()) {
                committed.remove(groupId);
            }
        }
        for (long producerId : stagers(groupId, partition)) {
            Staged key = new Staged(producerId, groupId, partition);
            JournaledMap<Staged, CommittedOffset> mine = staged.get(producerId);
            if (mine != null) {
                mine.remove(key);
                if (mine.isEmpty()) {
                    staged.remove(producerId);
                }
            }
            unstaged(key);
        }
    }

    /**
     * Ends a producer's transaction: commits its pending offsets, or drops them on an abort. Returns the groups whose
     * offsets were committed.
     */
    List<String> applyMarker(long producerId, boolean commit) {
        JournaledMap<Staged, CommittedOffset> mine = staged.remove(producerId);
        if (mine == null) {
            return List.of();
        }
        List<String> groups = new ArrayList<>();
        for (Staged key : List.copyOf(mine.keys())) {
            // Remove each entry instead of dropping the map, because only a removal lowers the heap estimate.
            CommittedOffset offset = mine.remove(key);
            unstaged(key);
            if (commit && offset != null) {
                put(key.groupId(), key.partition(), offset);
                groups.add(key.groupId());
            }
        }
        return groups;
    }

    /** Returns the committed offset, or null. */
    public @Nullable CommittedOffset get(String groupId, TopicPartition partition) {
        JournaledMap<TopicPartition, CommittedOffset> offsets = committed.get(groupId);
        return offsets == null ? null : offsets.get(partition);
    }

    /** Returns the partitions with committed offsets, sorted by topic and partition. */
    public List<TopicPartition> partitions(String groupId) {
        JournaledMap<TopicPartition, CommittedOffset> offsets = committed.get(groupId);
        return offsets == null
                ? List.of()
                : offsets.keys().stream().sorted(ORDER).toList();
    }

    /**
     * Returns, by group, the partitions whose committed or pending transactional offset matches {@code wanted}. Groups
     * and partitions are sorted.
     */
    Map<String, Set<TopicPartition>> find(BiPredicate<TopicPartition, Uuid> wanted) {
        Map<String, Set<TopicPartition>> found = new TreeMap<>();
        for (String groupId : committed.keys()) {
            JournaledMap<TopicPartition, CommittedOffset> offsets = committed.get(groupId);
            if (offsets != null) {
                offsets.asMap().forEach((partition, offset) -> {
                    if (wanted.test(partition, offset.topicId())) {
                        found.computeIfAbsent(groupId, none -> new TreeSet<>(ORDER))
                                .add(partition);
                    }
                });
            }
        }
        for (JournaledMap<Staged, CommittedOffset> mine : staged.values()) {
            mine.asMap().forEach((key, offset) -> {
                if (wanted.test(key.partition(), offset.topicId())) {
                    found.computeIfAbsent(key.groupId(), none -> new TreeSet<>(ORDER))
                            .add(key.partition());
                }
            });
        }
        return found;
    }

    /** Returns true if an open transaction has a pending offset for this group and partition. */
    public boolean isStaged(String groupId, TopicPartition partition) {
        return !stagers(groupId, partition).isEmpty();
    }

    /** Returns true if an open transaction has a pending offset for this group. */
    public boolean hasStaged(String groupId) {
        return stagers.containsKey(groupId);
    }

    /** Returns the groups that have offsets, in no particular order. */
    public List<String> groupIds() {
        return List.copyOf(committed.keys());
    }

    /** Prints the replicated state in sorted order, so that tests can compare two tables. */
    @Override
    public String toString() {
        Map<String, String> all = new TreeMap<>();
        for (String groupId : committed.keys()) {
            for (TopicPartition partition : partitions(groupId)) {
                all.put(groupId + '/' + partition, String.valueOf(get(groupId, partition)));
            }
        }
        for (JournaledMap<Staged, CommittedOffset> mine : staged.values()) {
            mine.asMap().forEach((key, offset) -> all.put(key.toString(), offset.toString()));
        }
        return all.toString();
    }
}
