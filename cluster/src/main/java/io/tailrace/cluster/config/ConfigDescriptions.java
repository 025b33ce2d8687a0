// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * Describes the settings of each kind of resource for DescribeConfigs: every key, whether set or not.
 *
 * <p>This copies a quirk of Kafka that tools expect. If a key has several broker synonyms, their list starts at the
 * first entry that has the main synonym's name, such as {@code log.retention.ms}, and is empty without one. So
 * {@code retention.ms} with only {@code log.retention.hours} set has the right value, no synonyms, and counts as a
 * default.
 */
public final class ConfigDescriptions {

    private ConfigDescriptions() {}

    /** Describes a topic with these overrides. */
    public static List<DescribedConfig> topic(ConfigLayers layers, Map<String, String> overrides) {
        return new SharedDescriptions(layers).topic(overrides);
    }

    /** Describes a group with these overrides. The group need not exist. */
    public static List<DescribedConfig> group(ConfigLayers layers, Map<String, String> overrides) {
        return new SharedDescriptions(layers).group(overrides);
    }

    /** Describes a client metrics subscription with these overrides. It need not exist. */
    public static List<DescribedConfig> clientMetrics(Map<String, String> overrides) {
        List<DescribedConfig> described = new ArrayList<>();
        for (ConfigKey key : ClientMetricsConfigs.SCHEMA.publicKeys()) {
            String own = overrides.get(key.name);
            List<SetValue> synonyms =
                    own == null ? List.of() : List.of(new SetValue(key.name, own, ConfigSource.CLIENT_METRICS));
            described.add(describe(key, own == null ? ConfigSchema.printDefault(key) : own, false, synonyms));
        }
        return described;
    }

    /** Describes a node: all known keys, and any unknown keys that are set. */
    public static List<DescribedConfig> broker(ConfigLayers layers) {
        TreeSet<String> names = new TreeSet<>();
        layers.broker().publicKeys().forEach(key -> names.add(key.name));
        names.addAll(layers.dynamic().keySet());
        names.addAll(layers.dynamicDefaults().keySet());
        names.addAll(layers.statics().keySet());
        return names.stream().map(name -> broker(layers, name)).toList();
    }

    /** Describes the cluster-wide dynamic settings only. */
    public static List<DescribedConfig> brokerDefaults(ConfigLayers layers) {
        return new TreeSet<>(layers.dynamicDefaults().keySet())
                .stream()
                        .map(name -> {
                            SetValue set = new SetValue(
                                    name, layers.dynamicDefaults().get(name), ConfigSource.DYNAMIC_DEFAULT_BROKER);
                            return brokerKey(layers, name, List.of(set));
                        })
                        .toList();
    }

    private static DescribedConfig broker(ConfigLayers layers, String name) {
        List<SetValue> all = layers.everywhere(BrokerConfigKeys.alike(name));
        return brokerKey(layers, name, fromMainName(name, all));
    }

    private static DescribedConfig brokerKey(ConfigLayers layers, String name, List<SetValue> synonyms) {
        Optional<ConfigKey> own = layers.broker().key(name);
        boolean readOnly = !BrokerConfigKeys.isDynamic(name);
        ConfigKey key = own.or(() -> KafkaConfigKeys.key(name))
                .or(() -> BrokerConfigKeys.CONTROLLER_KEYS.key(name))
                .orElse(null);
        if (key == null) {
            ConfigSource source = synonyms.isEmpty()
                    ? ConfigSource.DEFAULT
                    : synonyms.getFirst().source();
            return new DescribedConfig(name, null, source, readOnly, true, withoutValues(synonyms), null, "");
        }
        String value = synonyms.stream()
                .filter(set -> set.name().equals(name))
                .findFirst()
                .map(SetValue::value)
                .orElse(null);
        return describe(name, key, value, readOnly, synonyms);
    }

    /** Describes one key of a topic or group, with the broker keys that it inherits from. */
    static DescribedConfig inherited(
            ConfigSchema schema, ConfigKey key, ConfigLayers layers, Map<String, String> overrides, ConfigSource own) {
        List<BrokerSynonym> from = schema.synonyms(key.name);
        List<SetValue> synonyms = new ArrayList<>();
        String override = overrides.get(key.name);
        if (override != null) {
            synonyms.add(new SetValue(key.name, print(key, override), own));
        }
        if (!from.isEmpty()) {
            String mainName = from.getFirst().name();
            synonyms.addAll(fromMainName(mainName, layers.everywhere(BrokerConfigKeys.alike(mainName))));
        } else if (own == ConfigSource.GROUP) {
            synonyms.add(new SetValue(key.name, ConfigSchema.printDefault(key), ConfigSource.DEFAULT));
        }
        return describe(key, layers.value(schema, key, overrides), false, synonyms);
    }

    private static DescribedConfig describe(
            ConfigKey key, @Nullable String value, boolean readOnly, List<SetValue> synonyms) {
        return describe(key.name, key, value, readOnly, synonyms);
    }

    /**
     * @param name the key's name, possibly with a listener prefix
     */
    private static DescribedConfig describe(
            String name, ConfigKey key, @Nullable String value, boolean readOnly, List<SetValue> synonyms) {
        boolean sensitive = ConfigSchema.sensitive(key);
        return new DescribedConfig(
                name,
                sensitive || value == null ? null : print(key, value),
                synonyms.isEmpty() ? ConfigSource.DEFAULT : synonyms.getFirst().source(),
                readOnly,
                sensitive,
                sensitive ? withoutValues(synonyms) : synonyms,
                key.type,
                key.documentation == null ? "" : key.documentation);
    }

    /** Returns a value in canonical form, or unchanged if an older release accepted a value that does not parse. */
    private static @Nullable String print(ConfigKey key, String value) {
        try {
            return ConfigSchema.print(
                    org.apache.kafka.common.config.ConfigDef.parseType(key.name, value, key.type), key.type);
        } catch (ConfigException e) {
            return value;
        }
    }

    private static List<SetValue> fromMainName(String name, List<SetValue> all) {
        return all.stream().dropWhile(set -> !set.name().equals(name)).toList();
    }

    private static List<SetValue> withoutValues(List<SetValue> synonyms) {
        return synonyms.stream()
                .map(set -> new SetValue(set.name(), null, set.source()))
                .toList();
    }
}
