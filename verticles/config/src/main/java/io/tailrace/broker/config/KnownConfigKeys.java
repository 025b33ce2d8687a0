// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.config.BrokerConfigKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;

/** All supported keys, in the order of the documentation. */
public final class KnownConfigKeys {

    /** Keys that belong together, under a heading. */
    record Section(String title, List<Key<?>> keys) {}

    static final List<Section> SECTIONS = List.of(
            new Section("This node", NodeConfig.KEYS),
            new Section("Listeners", ListenersConfig.KEYS),
            new Section("Limits of the listeners", NetworkConfig.KEYS),
            new Section("Encryption, authentication and ACLs", SecurityConfig.KEYS),
            new Section("Data", StorageConfig.KEYS),
            new Section("New topics", TopicConfig.KEYS),
            new Section("Topic defaults, which each topic can override", TopicDefaults.KEYS),
            new Section("Consumer groups", GroupConfig.KEYS),
            new Section("Consumer groups of the protocol of KIP-848", ConsumerGroupConfigKeys.KEYS),
            new Section("Groups of Kafka Streams", StreamsGroupConfigKeys.KEYS),
            new Section("Share groups", ShareConfig.KEYS),
            new Section("Transactions and idempotent producers", TransactionConfig.KEYS),
            new Section("Fetching", FetchConfig.KEYS),
            new Section("Metadata", MetadataConfig.KEYS),
            new Section("Tiered storage", RemoteStorageConfigKeys.KEYS),
            new Section("Backup", BackupConfigKeys.KEYS),
            new Section("Other nodes", ClusterConfig.KEYS),
            new Section("HTTP", HttpConfig.KEYS),
            new Section("Schema registry", RegistryConfig.KEYS));

    /** Maps Kafka's older key names to the current ones. */
    static final Map<String, String> ALIASES = Map.of("broker.id", "node.id", "log.dir", "log.dirs");

    private static final Map<String, Key<?>> BY_NAME = SECTIONS.stream()
            .flatMap(section -> section.keys().stream())
            .collect(Collectors.toMap(
                    Key::name,
                    key -> key,
                    (a, b) -> {
                        throw new IllegalStateException("two keys are named " + a.name());
                    },
                    LinkedHashMap::new));

    private KnownConfigKeys() {}

    static Optional<Key<?>> find(String name) {
        return Optional.ofNullable(BY_NAME.get(ALIASES.getOrDefault(name, name)));
    }

    static Set<String> names() {
        return BY_NAME.keySet();
    }

    /** Returns the key names by environment variable, including the aliases. */
    static Map<String, String> variables() {
        return java.util.stream.Stream.concat(BY_NAME.keySet().stream(), ALIASES.keySet().stream())
                .collect(Collectors.toMap(Key::variable, name -> name));
    }

    /** Returns the keys as a {@link ConfigDef}, for the APIs that describe and alter broker configs. */
    public static ConfigDef definition() {
        // Topic defaults can change at run time, so they keep Kafka's validators.
        ConfigDef definition = BrokerConfigKeys.defineTopicDefaults(new ConfigDef());
        for (Key<?> key : BY_NAME.values()) {
            if (definition.names().contains(key.name())) {
                continue;
            }
            Object fallback =
                    key.fallback().isEmpty() ? null : ConfigDef.parseType(key.name(), key.fallback(), key.type());
            definition.define(key.name(), key.type(), fallback, Importance.MEDIUM, key.doc());
        }
        return definition;
    }
}
