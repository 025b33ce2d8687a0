// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import io.tailrace.cluster.config.BrokerSynonym.Unit;
import io.tailrace.cluster.controller.scaling.RackSpread;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.Demotion;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.LambdaValidator;
import org.apache.kafka.common.config.ConfigDef.Type;
import org.apache.kafka.common.config.ConfigDef.Validator;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/**
 * Generates the definitions of broker keys that only supply the default of a topic or group key, such as
 * {@code log.retention.ms} for {@code retention.ms}. Kafka calls these broker keys synonyms.
 *
 * <p>A single synonym gets the type, default and allowed values of its topic or group key. If there are several
 * (milliseconds, minutes, hours), only the last has a default, in its own unit, and an unset synonym falls through to
 * the next.
 */
public final class BrokerConfigKeys {

    private static final Map<String, List<String>> SYNONYMS = alike();
    private static final Set<String> DYNAMIC = dynamic();

    /** Keys that the controller reads, and that can only be set at run time. */
    static final ConfigSchema CONTROLLER_KEYS = ConfigSchema.builder()
            .define(
                    ScalingNodes.KEY,
                    Type.STRING,
                    null,
                    null,
                    "How replicas move when the cluster grows or shrinks. For one node: joining, leaving or lost. For all"
                            + " nodes: paused.")
            .define(
                    ScalingNodes.STATELESS,
                    Type.STRING,
                    null,
                    null,
                    "Set while the node runs with node.storage=none: it keeps no partitions.")
            .define(
                    Demotion.KEY,
                    Type.STRING,
                    null,
                    null,
                    "Set while the controller keeps the node from leading and out of the in-sync replicas: slow-disk or broken-link.")
            .define(
                    RackSpread.KEY,
                    Type.STRING,
                    null,
                    null,
                    "For all nodes: a checksum of the nodes and racks over which the controller has last spread the"
                            + " replicas. Delete it to spread them again, or set it to off to keep them in their racks.")
            .build();

    /**
     * The name of the one topic key whose broker-wide default is validated more strictly than the key itself: a topic
     * may set {@code retention.ms} to 0, but {@code log.retention.ms} must be -1 or positive.
     */
    private static final String RETENTION_MS = TopicConfig.RETENTION_MS_CONFIG;

    private BrokerConfigKeys() {}

    /** Returns true if a key can be set at run time, as in Kafka. */
    public static boolean isDynamic(String name) {
        return DYNAMIC.contains(name)
                || name.equals(ScalingNodes.RATE_KEY)
                || KafkaConfigKeys.isDynamic(name)
                || CONTROLLER_KEYS.key(name).isPresent();
    }

    /** Returns {@code name} and its synonyms in other units, in order of precedence. */
    static List<String> alike(String name) {
        return SYNONYMS.getOrDefault(name, List.of(name));
    }

    /**
     * Adds the broker keys that supply the defaults of topic keys, such as {@code log.retention.ms}, to {@code broker}.
     * Keys that it already defines are left unchanged.
     */
    public static ConfigDef defineTopicDefaults(ConfigDef broker) {
        define(broker, TopicConfigs.SCHEMA, "topic");
        return broker;
    }

    /**
     * Adds the broker keys that supply the defaults of group keys to {@code broker}. Keys that it already defines are
     * left unchanged.
     */
    public static ConfigDef defineGroupDefaults(ConfigDef broker) {
        define(broker, GroupConfigs.SCHEMA, "group");
        return broker;
    }

    private static Map<String, List<String>> alike() {
        Map<String, List<String>> names = new HashMap<>();
        for (ConfigKey key : TopicConfigs.SCHEMA.publicKeys()) {
            List<String> all = TopicConfigs.SCHEMA.synonyms(key.name).stream()
                    .map(BrokerSynonym::name)
                    .toList();
            all.forEach(name -> names.put(name, all));
        }
        return Map.copyOf(names);
    }

    private static Set<String> dynamic() {
        return TopicConfigs.SCHEMA.publicKeys().stream()
                .map(key -> TopicConfigs.SCHEMA.synonyms(key.name))
                .filter(synonyms -> !synonyms.isEmpty())
                .map(synonyms -> synonyms.getFirst().name())
                .collect(Collectors.toUnmodifiableSet());
    }

    private static void define(ConfigDef broker, ConfigSchema schema, String kind) {
        for (ConfigKey key : schema.publicKeys()) {
            List<BrokerSynonym> synonyms = schema.synonyms(key.name);
            for (BrokerSynonym synonym : synonyms) {
                if (!broker.names().contains(synonym.name())) {
                    boolean last = synonym.name().equals(synonyms.getLast().name());
                    define(
                            broker,
                            synonym,
                            key,
                            last,
                            "Default of the " + kind + " config " + key.name + ". " + key.documentation);
                }
            }
        }
    }

    private static void define(
            ConfigDef broker, BrokerSynonym synonym, ConfigKey like, boolean last, String documentation) {
        boolean same = synonym.unit() == Unit.SAME;
        Object byDefault = !last ? null : same ? like.defaultValue : defaultIn(synonym, (Long) like.defaultValue);
        broker.define(
                synonym.name(),
                same ? like.type : Type.INT,
                byDefault,
                like.name.equals(RETENTION_MS)
                        ? unlimitedOrPositive()
                        : allowing(last && same, like.validator, synonym),
                Importance.HIGH,
                documentation);
    }

    private static int defaultIn(BrokerSynonym synonym, long topicDefault) {
        return Math.toIntExact(topicDefault / Long.parseLong(synonym.toTopicValue("1")));
    }

    private static Validator unlimitedOrPositive() {
        return LambdaValidator.with(
                (name, value) -> {
                    if (value != null && ((Number) value).longValue() != -1 && ((Number) value).longValue() < 1) {
                        throw new ConfigException("log.retention.ms must be -1 (no limit) or at least 1");
                    }
                },
                () -> "-1 or [1,...]");
    }

    /**
     * Returns the validator of a broker key that supplies a topic key's default. If {@code asIs} is true, that is the
     * topic key's own validator. Otherwise it is a wrapper that converts the unit first, and accepts an unset value.
     */
    private static @Nullable Validator allowing(boolean asIs, @Nullable Validator topic, BrokerSynonym synonym) {
        if (asIs || topic == null) {
            return topic;
        }
        return LambdaValidator.with(
                (name, value) -> {
                    if (value != null) {
                        topic.ensureValid(name, Long.parseLong(synonym.toTopicValue(value.toString())));
                    }
                },
                topic::toString);
    }
}
