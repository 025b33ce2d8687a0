// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import io.tailrace.cluster.controller.scaling.WantedReplicas;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Describes topics and groups of one node of which most are configured alike: what two of them have in common is one object. Ten thousand topics
 * so take little more memory than one.
 *
 * <p>For one answer, which all comes from the same layers. One thread.
 */
public final class SharedDescriptions {

    /** @param override what is set on the topic or group; null if nothing is */
    private record Setting(ConfigSource kind, String key, @Nullable String override) {}

    private record Resource(ConfigSource kind, Map<String, String> overrides) {}

    private final ConfigLayers layers;
    private final Map<Setting, DescribedConfig> settings = new HashMap<>();
    private final Map<Resource, List<DescribedConfig>> resources = new HashMap<>();

    public SharedDescriptions(ConfigLayers layers) {
        this.layers = layers;
    }

    /** A topic, given what is set on it; internal keys only where they are set. */
    public List<DescribedConfig> topic(Map<String, String> overrides) {
        Map<String, String> ofUsers = overrides;
        if (!WantedReplicas.ofController(overrides).isEmpty()) {
            ofUsers = new HashMap<>(overrides);
            ofUsers.remove(WantedReplicas.KEY);
        }
        return describe(TopicConfigs.SCHEMA, ConfigSource.TOPIC, ofUsers);
    }

    /** A group, given what is set on it; it need not exist. */
    public List<DescribedConfig> group(Map<String, String> overrides) {
        return describe(GroupConfigs.SCHEMA, ConfigSource.GROUP, overrides);
    }

    private List<DescribedConfig> describe(ConfigSchema schema, ConfigSource kind, Map<String, String> overrides) {
        return resources.computeIfAbsent(
                new Resource(kind, overrides), alike -> schema.keysToTell(overrides.keySet()).stream()
                        .map(key -> settings.computeIfAbsent(
                                new Setting(kind, key.name, overrides.get(key.name)),
                                setting -> ConfigDescriptions.inherited(schema, key, layers, overrides, kind)))
                        .toList());
    }
}
