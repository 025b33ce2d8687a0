// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.config;

import io.tailrace.broker.api.NodeProperties;
import io.tailrace.cluster.config.KafkaConfigKeys;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigChange;
import io.tailrace.cluster.metadata.ControllerRequest.ConfigOperation;
import io.tailrace.cluster.metadata.ListValue;
import io.tailrace.cluster.metadata.MetadataView;
import io.tailrace.cluster.metadata.Outcome;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Validates dynamic changes to this node's own settings. The controller checks each key and value. Only the node can
 * check whether the result works with its files, ports and static configuration.
 *
 * @param check validates this node's complete dynamic configuration
 */
public record NodeSettings(
        NodeProperties properties, MetadataView metadata, Function<Map<String, String>, Future<Outcome>> check) {

    boolean isOf(ConfigChanges.Resource resource) {
        return resource.type() == ConfigResource.Type.BROKER
                && resource.name().equals(Integer.toString(properties.nodeId()));
    }

    /**
     * Returns the changes of cluster-wide settings that nodes load with their configuration. This node checks them on
     * behalf of all, because a node ignores its dynamic settings while one of them is invalid.
     */
    static List<ConfigChange> loadedDefaults(ConfigChanges.Resource resource) {
        boolean isOfAll =
                resource.type() == ConfigResource.Type.BROKER && resource.name().isEmpty();
        return resource.changes().stream()
                .filter(it -> isOfAll && it.operation() == ConfigOperation.SET && KafkaConfigKeys.isDynamic(it.key()))
                .toList();
    }

    /**
     * Validates the configuration that would result from these changes.
     *
     * @param replace true if the changes replace all current dynamic settings
     */
    Future<Outcome> validate(List<ConfigChange> changes, boolean replace) {
        ClusterImage image = metadata.image();
        Map<String, String> after =
                new HashMap<>(replace ? Map.of() : image.configs(ConfigTarget.broker(properties.nodeId())));
        for (ConfigChange change : changes) {
            String value = change.value().orElse("");
            switch (change.operation()) {
                case SET -> after.put(change.key(), value);
                case DELETE -> after.remove(change.key());
                case APPEND -> after.put(change.key(), ListValue.with(current(change.key(), image), value));
                case SUBTRACT -> after.put(change.key(), ListValue.without(current(change.key(), image), value));
            }
        }
        return check.apply(after);
    }

    private String current(String key, ClusterImage image) {
        return Optional.ofNullable(properties.layers(image).value(key)).orElse("");
    }
}
