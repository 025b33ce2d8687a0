// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import static java.util.stream.Collectors.joining;

import io.tailrace.cluster.config.ConfigSchema;
import io.tailrace.cluster.config.GroupConfigs;
import io.tailrace.cluster.config.TopicConfigs;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;

/** Renders the manual's reference of all keys as Markdown. Each key has a heading, so that searches and links find it. */
final class ConfigReference {

    private static final String GENERATED =
            "<!-- ConfFileTest generates this page from the definitions of the keys. Do not edit it. -->\n\n";

    private ConfigReference() {}

    static String nodeKeys() {
        StringBuilder page = new StringBuilder("# Node configuration\n\n" + GENERATED);
        page.append(
                """
                This page lists every key of a node. Names and meanings are those of Apache Kafka where Kafka has them;
                [Compatibility](../compatibility.md#configuration) has the differences. Topics and groups have
                [topic configs](topic-configs.md) and [group configs](group-configs.md) of their own.

                You can set a key in three places. A later row overrides an earlier one:

                | place | example |
                |---|---|
                | a file, such as [conf/tailrace.properties](../../conf/tailrace.properties) | `log.dirs=/var/lib/tailrace` |
                | an environment variable | `TAILRACE_LOG_DIRS=/var/lib/tailrace` |
                | the command line | `tailrace start --override log.dirs=/var/lib/tailrace` |

                Some keys can also [change while the node runs](../operations/install.md#change-the-configuration-of-a-running-node).
                """);
        for (KnownConfigKeys.Section section : KnownConfigKeys.SECTIONS) {
            page.append("\n## ").append(section.title()).append('\n');
            for (Key<?> key : section.keys()) {
                page.append(entry("###", key.name(), key.doc(), key.fallback(), key.allowed()));
            }
        }
        return page.toString();
    }

    static String topicKeys() {
        return "# Topic configs\n\n" + GENERATED
                + """
                Set these keys when you create a topic, or change them later:

                    tailrace topics create orders --config retention.ms=86400000
                    tailrace topics alter orders --config cleanup.policy=compact

                A topic without a value of its own takes that of the node's key, if there is one.
                """
                + entries(TopicConfigs.SCHEMA);
    }

    static String groupKeys() {
        return "# Group configs\n\n" + GENERATED
                + """
                Set these keys for one consumer group, share group or streams group:

                    kafka-configs.sh --bootstrap-server localhost:9092 --alter --group mailers --add-config share.auto.offset.reset=earliest

                A group without a value of its own takes that of the node's key, if there is one.
                """
                + entries(GroupConfigs.SCHEMA);
    }

    /** Tailrace's own keys are internal: DescribeConfigs returns them only where they are set. The manual lists them too. */
    private static String entries(ConfigSchema schema) {
        return schema.definition().configKeys().values().stream()
                .sorted(Comparator.comparing(key -> key.name))
                .map(key -> entry(key) + nodeKeysOf(schema, key))
                .collect(joining());
    }

    private static String entry(ConfigKey key) {
        String fallback = Objects.requireNonNullElse(ConfigSchema.printDefault(key), "");
        String rule = Objects.toString(key.validator, "");
        String allowed = rule.isEmpty() ? key.type.name().toLowerCase(Locale.ROOT) : rule;
        return entry("##", key.name, key.documentation, fallback, allowed);
    }

    private static String entry(String level, String name, String doc, String fallback, String allowed) {
        return "\n%s `%s`\n\n%s\n\n- Default: %s\n- Value: %s\n"
                .formatted(
                        level,
                        name,
                        escape(doc),
                        fallback.isEmpty() ? "not set" : "`" + fallback + "`",
                        escape(inWords(allowed)));
    }

    private static String nodeKeysOf(ConfigSchema schema, ConfigKey key) {
        List<String> links = schema.synonyms(key.name).stream()
                .filter(synonym -> KnownConfigKeys.find(synonym.name()).isPresent())
                .map(synonym -> "[`%s`](configuration.md#%s)"
                        .formatted(synonym.name(), synonym.name().replace(".", "")))
                .toList();
        return links.isEmpty() ? "" : "- Node's key: " + String.join(", ", links) + "\n";
    }

    /** Spells out the notation of Kafka's validators, such as {@code [0,...]}. */
    private static String inWords(String allowed) {
        return allowed.replaceFirst("^\\[(-?[\\d.]+),\\.\\.\\.]", "$1 or more")
                .replaceFirst("^\\[(-?[\\d.]+),\\.\\.\\.,([\\d.]+)]", "$1 to $2")
                .replaceFirst("^\\[([^]]*)]$", "$1")
                .replaceFirst("^boolean$", "true or false")
                .replaceFirst("^(int|long)$", "a whole number")
                .replaceFirst("^list$", "a list, separated by commas");
    }

    /** The documentation of a key is plain text, in which {@code __audit} or {@code *} must not become emphasis. */
    private static String escape(String text) {
        return text.replaceAll("</?code>", "")
                .replaceAll("\\s+", " ")
                .strip()
                .replaceAll("[\\\\*_`\\[\\]]", "\\\\$0")
                .replace("](", "]\\(")
                .replace("<", "&lt;");
    }
}
