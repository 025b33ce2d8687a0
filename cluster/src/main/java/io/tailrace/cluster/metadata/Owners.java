// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import io.tailrace.protocol.owner.ObjectName;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The owners of declared objects, by {@link ObjectName#key}. They are the settings of broker resources that no Kafka request can
 * address, so earlier releases keep them without reading them.
 */
public final class Owners {

    private static final String PREFIX = "owners-";

    /** A change copies all settings of one resource, so the objects are spread over many. The number is part of the storage format. */
    private static final int RESOURCES = 256;

    private Owners() {}

    public static ConfigTarget target(String object) {
        return new ConfigTarget(ConfigTarget.Kind.BROKER, PREFIX + Math.floorMod(object.hashCode(), RESOURCES));
    }

    public static boolean areIn(ConfigTarget target) {
        return target.kind() == ConfigTarget.Kind.BROKER && target.name().startsWith(PREFIX);
    }

    /** Returns the text of an object's ownership, which is empty if it has no owner. */
    public static String of(String object, ClusterImage image) {
        return image.configs(target(object)).getOrDefault(object, "");
    }

    public static Stream<Map.Entry<String, String>> all(ClusterImage image) {
        return image.brokerConfigs().entrySet().stream()
                .filter(resource -> resource.getKey().startsWith(PREFIX))
                .flatMap(resource -> resource.getValue().entrySet().stream());
    }

    /** Returns the records that end a topic's ownership, so that a later topic of that name does not inherit it. */
    public static List<MetadataRecord> release(String topic, ClusterImage image) {
        String object = ObjectName.Kind.TOPIC.named(topic).key();
        return of(object, image).isEmpty()
                ? List.of()
                : List.of(new MetadataRecord.ConfigChanged(target(object), Map.of(), List.of(object)));
    }
}
