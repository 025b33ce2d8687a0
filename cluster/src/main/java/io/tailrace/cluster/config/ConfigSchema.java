// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Type;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one kind of resource: name, type, default, allowed values, documentation, and which broker keys give
 * their defaults.
 *
 * <p>The keys themselves are a {@link ConfigDef} of kafka-clients, so that values are parsed, validated and printed as
 * in Kafka, with the same error messages.
 */
public final class ConfigSchema {

    private final ConfigDef keys;
    private final Map<String, List<BrokerSynonym>> synonyms;

    private ConfigSchema(ConfigDef keys, Map<String, List<BrokerSynonym>> synonyms) {
        this.keys = keys;
        this.synonyms = Map.copyOf(synonyms);
    }

    /** Returns a schema whose keys have no synonyms, such as that of a broker. */
    public static ConfigSchema of(ConfigDef keys) {
        return new ConfigSchema(new ConfigDef(keys), Map.of());
    }

    static Builder builder() {
        return new Builder(new ConfigDef());
    }

    /** Returns a schema that begins with these keys. */
    static Builder builder(ConfigDef keys) {
        return new Builder(keys);
    }

    /** Returns a copy of the definitions, which the caller may extend. */
    public ConfigDef definition() {
        return new ConfigDef(keys);
    }

    public Optional<ConfigKey> key(String name) {
        return Optional.ofNullable(keys.configKeys().get(name));
    }

    /**
     * Returns all keys except internal ones, sorted by name. Keys for tests are internal. So are keys that Apache Kafka
     * does not have, because a tool that copies all described settings to Kafka would fail on them.
     */
    public List<ConfigKey> publicKeys() {
        return visibleKeys(Set.of());
    }

    /** Like {@link #publicKeys}, but includes the internal keys in {@code set}. */
    List<ConfigKey> visibleKeys(Set<String> set) {
        return keys.configKeys().values().stream()
                .filter(key -> !key.internalConfig || set.contains(key.name))
                .sorted((a, b) -> a.name.compareTo(b.name))
                .toList();
    }

    /** Returns the broker keys that supply the default of {@code name}, in order of precedence. */
    public List<BrokerSynonym> synonyms(String name) {
        return synonyms.getOrDefault(name, List.of());
    }

    /**
     * Parses and validates a value.
     *
     * @throws ConfigException if the key is unknown or the value is invalid
     */
    public Object parse(String name, @Nullable String text) {
        ConfigKey key = keys.configKeys().get(name);
        if (key == null) {
            throw new ConfigException("Unknown config name: " + name);
        }
        Object value = ConfigDef.parseType(name, text, key.type);
        if (key.validator != null) {
            key.validator.ensureValid(name, value);
        }
        return value;
    }

    /** Returns the value as text for a response; null if it has none. */
    public static @Nullable String print(@Nullable Object value, Type type) {
        return value == null ? null : ConfigDef.convertToString(value, type);
    }

    /** Returns the default as text; null if the key has none. */
    public static @Nullable String printDefault(ConfigKey key) {
        return key.hasDefault() ? print(key.defaultValue, key.type) : null;
    }

    /** Returns true if a key's value must never be revealed. */
    public static boolean sensitive(ConfigKey key) {
        return key.type == Type.PASSWORD;
    }

    /** Puts a schema together; used by this package's tables only. */
    static final class Builder {

        private final ConfigDef keys;
        private final Map<String, List<BrokerSynonym>> synonyms = new LinkedHashMap<>();

        private Builder(ConfigDef keys) {
            this.keys = new ConfigDef(keys);
        }

        Builder define(
                String name,
                Type type,
                @Nullable Object byDefault,
                @Nullable Validator allowed,
                String documentation,
                BrokerSynonym... from) {
            keys.define(name, type, byDefault, allowed, Importance.MEDIUM, documentation);
            if (from.length > 0) {
                synonyms.put(name, List.of(from));
            }
            return this;
        }

        /** Defines a key that DescribeConfigs returns only where it is set. */
        Builder defineInternal(
                String name, Type type, @Nullable Object byDefault, @Nullable Validator allowed, String documentation) {
            keys.defineInternal(name, type, byDefault, allowed, Importance.MEDIUM, documentation);
            return this;
        }

        Builder synonyms(Map<String, List<BrokerSynonym>> more) {
            synonyms.putAll(more);
            return this;
        }

        ConfigSchema build() {
            return new ConfigSchema(keys, synonyms);
        }
    }
}
