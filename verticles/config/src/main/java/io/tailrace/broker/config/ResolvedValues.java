// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.config.BrokerConfigKeys;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Type;

/**
 * The text that config providers have supplied. Any of it may be a secret, whichever key it is in.
 *
 * @param keys the keys whose values had references
 * @param texts the text of each reference
 */
public record ResolvedValues(Set<String> keys, Map<String, String> texts) {

    static final ResolvedValues NONE = new ResolvedValues(Set.of(), Map.of());

    /** Shorter text, such as a node id, also occurs in a message's own words. */
    private static final int MIN_HIDDEN_LENGTH = 4;

    /** Returns the messages with references in the place of their text. */
    List<String> hideIn(List<String> messages) {
        return messages.stream().map(this::hideIn).toList();
    }

    private String hideIn(String message) {
        List<Map.Entry<String, String>> longestFirst = texts.entrySet().stream()
                .filter(text -> text.getValue().strip().length() >= MIN_HIDDEN_LENGTH)
                .sorted(Comparator.comparingInt(text -> -text.getValue().length()))
                .toList();
        String hidden = message;
        for (Map.Entry<String, String> text : longestFirst) {
            // Some parsers change the case before they quote a value.
            hidden = Pattern.compile(text.getValue().strip(), Pattern.LITERAL | Pattern.CASE_INSENSITIVE)
                    .matcher(hidden)
                    .replaceAll(Matcher.quoteReplacement(text.getKey()));
        }
        return hidden;
    }

    /**
     * Returns definitions in which resolved keys are passwords, so that DescribeConfigs omits their
     * values. Numbers, flags and the defaults of topics stay visible, as tools depend on them.
     */
    public ConfigDef hideIn(ConfigDef definition) {
        if (keys.isEmpty()) {
            return definition;
        }
        ConfigDef hidden = new ConfigDef(definition);
        Set<String> ofTopics =
                BrokerConfigKeys.defineTopicDefaults(new ConfigDef()).names();
        for (String name : keys) {
            ConfigKey key = hidden.configKeys().get(name);
            if (key == null || (!ofTopics.contains(name) && (key.type == Type.STRING || key.type == Type.LIST))) {
                hidden.configKeys().remove(name);
                hidden.define(name, Type.PASSWORD, null, Importance.MEDIUM, key == null ? "" : key.documentation);
            }
        }
        return hidden;
    }

    /** Omits the text. */
    @Override
    public String toString() {
        return "ResolvedValues" + keys;
    }
}
