// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.MetadataRecord.ConfigChanged;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Keeps the feature levels of each node in the metadata, so that a later controller knows those of a node that is down.
 *
 * <p>They are the settings of a node that cannot exist, which earlier releases read and ignore. Each key is a node id,
 * and its value is {@code brokerEpoch,feature=level,...}. The epoch voids the entry if the node has since registered
 * with a controller of an earlier release, perhaps after a downgrade.
 */
public final class StoredFeatures {

    private static final ConfigTarget TARGET = new ConfigTarget(ConfigTarget.Kind.BROKER, "node-features");

    private StoredFeatures() {}

    /** Stores the levels of a registered node once for each of its starts, and drops those of unregistered nodes. */
    static void store(int node, Map<String, Short> levels, Draft draft) {
        ClusterImage image = draft.image();
        if (levels.isEmpty() || image.brokers().size() < 2 || entry(node, image).isPresent()) {
            return;
        }
        StringBuilder value =
                new StringBuilder().append(BrokerChanges.registered(node, image).epoch());
        new TreeMap<>(levels)
                .forEach((feature, level) ->
                        value.append(',').append(feature).append('=').append(level));
        List<String> registered =
                image.brokers().keySet().stream().map(String::valueOf).toList();
        List<String> removed = image.configs(TARGET).keySet().stream()
                .filter(it -> !registered.contains(it))
                .sorted()
                .toList();
        draft.emitEach(List.of(new ConfigChanged(TARGET, Map.of(Integer.toString(node), value.toString()), removed)));
    }

    /** Returns the levels of the node's last registered process, or empty if they are unknown. */
    public static Optional<Map<String, Short>> of(int node, ClusterImage image) {
        return entry(node, image).map(value -> {
            Map<String, Short> levels = new HashMap<>();
            for (String part : value.split(",", -1)) {
                if (part.matches("[^=]+=[0-9]{1,4}")) {
                    int sign = part.indexOf('=');
                    levels.put(part.substring(0, sign), Short.valueOf(part.substring(sign + 1)));
                }
            }
            return levels;
        });
    }

    private static Optional<String> entry(int node, ClusterImage image) {
        BrokerImage broker = BrokerChanges.registered(node, image);
        return Optional.ofNullable(image.configs(TARGET).get(Integer.toString(node)))
                .filter(value -> value.startsWith(broker.epoch() + ","));
    }
}
