// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * The offsets at which partitions continue after a recovery has lost their newest records. Groups and other readers may
 * still hold the offsets of those records, and would skip new records that got the same ones.
 */
public final class OffsetFloors {
    /** The settings of a node that cannot exist, which earlier releases read and ignore. */
    private static final ConfigTarget FLOORS = new ConfigTarget(ConfigTarget.Kind.BROKER, "offset-floors");

    private OffsetFloors() {}

    /** Returns the lowest offset that a new record of the partition may get. */
    public static long of(ClusterImage image, Uuid topicId, int partition) {
        Map<String, String> floors = image.configs(FLOORS);
        return floors.isEmpty() ? 0 : Long.parseLong(floors.getOrDefault(key(topicId, partition), "0"));
    }

    /** Returns the record that sets the floors of a topic, given by partition. */
    public static MetadataRecord changed(Uuid topicId, Map<Integer, Long> floors) {
        Map<String, String> settings = new HashMap<>();
        floors.forEach((partition, offset) -> settings.put(key(topicId, partition), offset.toString()));
        return new MetadataRecord.ConfigChanged(FLOORS, settings, List.of());
    }

    private static String key(Uuid topicId, int partition) {
        return topicId + "." + partition;
    }
}
