// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/**
 * The partitions that may have lost acknowledged records. Each stays listed until an operator clears it, and continues after
 * a gap ({@link OffsetFloors}).
 */
public final class LostRecords {

    /** The change of a topic that ends its listing. The key is never stored. */
    public static final List<ControllerRequest.ConfigChange> CLEAR = List.of(new ControllerRequest.ConfigChange(
            ControllerRequest.ConfigOperation.SET, "lost.records.clear", Optional.of("true")));

    /** The settings of a node that cannot exist, which earlier releases read and ignore. Its keys are those of the floors. */
    private static final ConfigTarget LOSSES = new ConfigTarget(ConfigTarget.Kind.BROKER, "lost-records");

    /** Keeps each record far below the size of a log entry. */
    private static final int PARTITIONS_PER_RECORD = 2_000;

    /** A partition, as it was when it lost records. */
    public record Loss(TopicImage topic, PartitionImage partition) {}

    private LostRecords() {}

    /** Returns the records that list these partitions and raise their floors. They must precede the election of a leader. */
    public static List<MetadataRecord> recorded(List<Loss> losses, ClusterImage image) {
        List<MetadataRecord> records = new ArrayList<>();
        for (int from = 0; from < losses.size(); from += PARTITIONS_PER_RECORD) {
            Map<String, String> listed = new HashMap<>();
            Map<String, String> floors = new HashMap<>();
            for (Loss loss : losses.subList(from, Math.min(losses.size(), from + PARTITIONS_PER_RECORD))) {
                String key = OffsetFloors.key(loss.topic.id(), loss.partition.index());
                listed.put(key, "true");
                OffsetFloors.next(loss.topic, loss.partition, image)
                        .ifPresent(floor -> floors.put(key, Long.toString(floor)));
            }
            records.add(new ConfigChanged(LOSSES, listed, List.of()));
            if (!floors.isEmpty()) {
                records.add(new ConfigChanged(OffsetFloors.FLOORS, floors, List.of()));
            }
        }
        return records;
    }

    /** Returns the listed partitions by the name of their topic. */
    public static SortedMap<String, SortedSet<Integer>> of(ClusterImage image) {
        SortedMap<String, SortedSet<Integer>> byTopic = new TreeMap<>();
        for (String key : image.configs(LOSSES).keySet()) {
            int dot = key.indexOf('.');
            image.topic(Uuid.fromString(key.substring(0, dot)))
                    .ifPresent(topic -> byTopic.computeIfAbsent(topic.name(), first -> new TreeSet<>())
                            .add(Integer.valueOf(key.substring(dot + 1))));
        }
        return byTopic;
    }

    /** Returns the records that take a topic off the list. Its floors stay, because readers may still hold lost offsets. */
    public static List<MetadataRecord> cleared(TopicImage topic, ClusterImage image) {
        return removed(LOSSES, topic, image);
    }

    /** Returns the records that remove the entries and the floors of a deleted topic. */
    public static List<MetadataRecord> forgotten(TopicImage topic, ClusterImage image) {
        List<MetadataRecord> records = removed(LOSSES, topic, image);
        records.addAll(removed(OffsetFloors.FLOORS, topic, image));
        return records;
    }

    private static List<MetadataRecord> removed(ConfigTarget target, TopicImage topic, ClusterImage image) {
        Map<String, String> stored = image.configs(target);
        List<String> keys = stored.isEmpty()
                ? List.of()
                : topic.partitions().stream()
                        .map(it -> OffsetFloors.key(topic.id(), it.index()))
                        .filter(stored::containsKey)
                        .toList();
        List<MetadataRecord> records = new ArrayList<>();
        for (int from = 0; from < keys.size(); from += PARTITIONS_PER_RECORD) {
            records.add(new ConfigChanged(
                    target, Map.of(), keys.subList(from, Math.min(keys.size(), from + PARTITIONS_PER_RECORD))));
        }
        return records;
    }
}
