// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;

/** The content that a topic demands of the values that are written by HTTP or WebSocket. */
public enum ValueFormat {
    ANY,
    JSON,
    SCHEMA;

    public static final String KEY = "http.value.format";

    public static ValueFormat of(Map<String, String> configs) {
        return switch (configs.getOrDefault(KEY, "").strip()) {
            case "json" -> JSON;
            case "schema" -> SCHEMA;
            default -> ANY;
        };
    }

    /** Adds the key as an internal one, because Apache Kafka does not have it. */
    static ConfigDef addTo(ConfigDef others) {
        return new ConfigDef(others)
                .defineInternal(
                        KEY,
                        ConfigDef.Type.STRING,
                        "any",
                        ConfigDef.ValidString.in("any", "json", "schema"),
                        ConfigDef.Importance.MEDIUM,
                        "Which values browsers and HTTP clients may write: any, only JSON, or only those that match a schema of the topic's subject. Kafka's producers are not checked.");
    }
}
