// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import static org.apache.kafka.common.config.ConfigDef.Importance.MEDIUM;

import io.tailrace.cluster.metadata.TopicKey;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.LambdaValidator;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/** The topic settings that demand registered schemas for keys or values. They have Confluent's names. */
public enum SchemaSettings {
    KEY("key"),
    VALUE("value");

    /** How the subject of a record is named. */
    public enum Strategy {
        /** The subject is TOPIC-key or TOPIC-value. */
        TOPIC_NAME("TopicNameStrategy"),
        /** The subject is the full name of the record type. */
        RECORD_NAME("RecordNameStrategy"),
        /** The subject is TOPIC-RECORD. */
        TOPIC_RECORD_NAME("TopicRecordNameStrategy");

        private static final String PACKAGE = "io.confluent.kafka.serializers.subject.";

        private final String className;

        Strategy(String className) {
            this.className = className;
        }

        private static @Nullable Strategy of(String name) {
            for (Strategy strategy : values()) {
                if (name.equals(strategy.className) || name.equals(PACKAGE + strategy.className)) {
                    return strategy;
                }
            }
            return null;
        }
    }

    private static final String STRATEGIES = "TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy";

    private final String part;

    @SuppressWarnings("ImmutableEnumChecker") // the key's parser has no state
    private final TopicKey<Boolean> validation;

    private final String strategy;

    SchemaSettings(String part) {
        this.part = part;
        this.validation = TopicKey.flag("confluent." + part + ".schema.validation", false);
        this.strategy = "confluent." + part + ".subject.name.strategy";
    }

    /** "key" or "value". */
    public String part() {
        return part;
    }

    /** Returns the name of the setting that turns validation on. */
    public String validation() {
        return validation.name();
    }

    public boolean validates(Map<String, String> configs) {
        return validation.of(configs);
    }

    public Strategy strategy(Map<String, String> configs) {
        String value = configs.get(strategy);
        Strategy named = value == null ? null : Strategy.of(value.strip());
        return named == null ? Strategy.TOPIC_NAME : named;
    }

    /**
     * Returns a copy of {@code others} with the schema validation keys added. They are defined as internal because
     * Apache Kafka does not have them, so DescribeConfigs lists them only where they are set.
     */
    static ConfigDef addTo(ConfigDef others) {
        ConfigDef all = new ConfigDef(others);
        for (SchemaSettings it : values()) {
            all.defineInternal(
                    it.validation.name(),
                    ConfigDef.Type.BOOLEAN,
                    it.validation.fallback(),
                    null,
                    MEDIUM,
                    "Whether records are rejected unless their " + it.part
                            + " names a registered schema of its subject.");
            all.defineInternal(
                    it.strategy,
                    ConfigDef.Type.STRING,
                    Strategy.PACKAGE + Strategy.TOPIC_NAME.className,
                    LambdaValidator.with(SchemaSettings::checkStrategy, () -> STRATEGIES),
                    MEDIUM,
                    "How validation names the subject of a " + it.part + ": " + STRATEGIES + ".");
        }
        return all;
    }

    private static void checkStrategy(String name, @Nullable Object value) {
        if (Strategy.of(String.valueOf(value)) == null) {
            throw new ConfigException(name, value, "must be " + STRATEGIES);
        }
    }
}
