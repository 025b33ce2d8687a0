// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.ConfigTarget.Kind;
import io.tailrace.cluster.metadata.Outcome;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.Importance;
import org.apache.kafka.common.config.ConfigDef.Type;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.junit.jupiter.api.Test;

/** Verdicts and, where a tool shows them, texts as Apache Kafka 4.3.1 gave them. */
class KafkaConfigPolicyTest {

    private static final ConfigSchema BROKER =
            ConfigSchema.of(BrokerConfigKeys.defineGroupDefaults(BrokerConfigKeys.defineTopicDefaults(new ConfigDef()
                    .define("node.id", Type.INT, Importance.HIGH, "This node.")
                    .define("group.consumer.min.session.timeout.ms", Type.INT, 45000, Importance.MEDIUM, "Least.")
                    .define("group.consumer.max.session.timeout.ms", Type.INT, 60000, Importance.MEDIUM, "Most."))));

    private final KafkaConfigPolicy policy = new KafkaConfigPolicy(BROKER, Map.of("log.cleanup.policy", "compact"));

    @Test
    void refusesATopicsUnknownKeyAndBadValues() {
        assertTopic("foo", "1", "Unknown topic config name: foo");
        assertTopic("retention.ms", "x", "Invalid value x for configuration retention.ms: Not a number of type LONG");
        assertTopic("retention.ms", "-2", "Invalid value -2 for configuration retention.ms: Value must be at least -1");
        assertTopic(
                "cleanup.policy",
                "foo",
                "Invalid value foo for configuration cleanup.policy: String must be one of: compact, delete");
        assertTopic(
                "preallocate",
                "maybe",
                "Invalid value maybe for configuration preallocate: Expected value to be either true or false");
        assertTopic(
                "remote.storage.enable",
                "true",
                "remote.storage.enable must be false: set remote.storage.to on all nodes first");
        assertTopic(
                "leader.replication.throttled.replicas",
                "a",
                "Invalid value [a] for configuration leader.replication.throttled.replicas: "
                        + "leader.replication.throttled.replicas must be the literal '*' or a list of replicas in the "
                        + "following format: [partitionId]:[brokerId],[partitionId]:[brokerId],...");
    }

    @Test
    void rejectsContradictorySettingsOfATieredTopic() {
        assertThat(tiered().isOk()).isTrue();
        assertThat(tiered("retention.ms", "-1", "local.retention.ms", "5").isOk())
                .isTrue();
        assertThat(tiered("remote.log.copy.disable", "true").isOk()).isTrue();
        assertThat(tiered("cleanup.policy", "delete,compact").message()).contains("cleanup.policy=compact");
        assertThat(tiered("retention.ms", "5", "local.retention.ms", "6").message())
                .isEqualTo("local.retention.ms (6) must not be greater than retention.ms (5)");
        assertThat(tiered("retention.bytes", "5", "local.retention.bytes", "-1").message())
                .contains("local.retention.bytes (-1)");
        assertThat(tiered("remote.log.copy.disable", "true", "local.retention.ms", "5")
                        .message())
                .contains("must be -2 or equal");
    }

    private static Outcome tiered(String... settings) {
        Map<String, String> overrides = new HashMap<>(Map.of("remote.storage.enable", "true"));
        for (int i = 0; i < settings.length; i += 2) {
            overrides.put(settings[i], settings[i + 1]);
        }
        return new KafkaConfigPolicy(BROKER, Map.of("remote.storage.to", "/store"))
                .check(ConfigTarget.topic("t"), overrides);
    }

    /** The names come from Kafka's own classes, so that a newer version reveals missing settings. */
    @Test
    void hasTheSettingsOfTopicsAndGroupsThatKafkaHas() throws Exception {
        List<String> ofTopics = new ArrayList<>(List.of(
                TopicConfigs.LEADER_THROTTLED_REPLICAS_CONFIG, TopicConfigs.FOLLOWER_THROTTLED_REPLICAS_CONFIG));
        for (Field field : TopicConfig.class.getFields()) {
            if (field.getName().endsWith("_CONFIG") && !field.isAnnotationPresent(Deprecated.class)) {
                ofTopics.add((String) field.get(null));
            }
        }
        assertThat(names(TopicConfigs.SCHEMA)).containsExactlyInAnyOrderElementsOf(ofTopics);
        ConfigSchema groups = ConfigSchema.of(GroupConfig.CONFIG_DEF);
        assertThat(names(GroupConfigs.SCHEMA)).isEqualTo(names(groups));
        for (ConfigDef.ConfigKey key : GroupConfig.CONFIG_DEF.configKeys().values()) {
            String value = Objects.requireNonNullElse(ConfigSchema.printDefault(key), "sticky");
            assertThat(policy.check(new ConfigTarget(Kind.GROUP, "g"), Map.of(key.name, value)))
                    .as(key.name)
                    .isEqualTo(Outcome.ok());
        }
    }

    private static List<String> names(ConfigSchema schema) {
        return schema.publicKeys().stream().map(key -> key.name).toList();
    }

    @Test
    void validatesTheSettingsThatTheControllerReads() {
        for (String good : List.of("3", "auto", "auto:3")) {
            assertThat(policy.check(ConfigTarget.topic("t"), Map.of("replication.factor", good)))
                    .isEqualTo(Outcome.ok());
        }
        assertTopic(
                "replication.factor",
                "0",
                "Invalid value 0 for configuration replication.factor: must be a number of replicas, at least 1");
        assertThat(policy.check(ConfigTarget.broker(1), Map.of("node.scaling", "leaving")))
                .isEqualTo(Outcome.ok());
        assertThat(policy.check(ConfigTarget.broker(1), Map.of("node.scaling", "paused"))
                        .message())
                .endsWith("[joining, leaving, lost]");
        assertThat(policy.check(ConfigTarget.brokerDefaults(), Map.of("node.scaling", "leaving"))
                        .message())
                .endsWith("[paused]");
    }

    @Test
    void takesABrokersUnknownKeyAsKafkaDoesUnlessItAsksForProtection() {
        ConfigTarget node = ConfigTarget.broker(1);
        assertThat(policy.check(node, Map.of("foo", "1"))).isEqualTo(Outcome.ok());
        assertThat(policy.check(ConfigTarget.brokerDefaults(), Map.of("plug.in.ssl", "1")))
                .isEqualTo(Outcome.ok());
        for (String name : List.of("ssl.no.such.key", "listener.name.a.sasl.no.such.key", "super.users")) {
            assertThat(policy.check(node, Map.of(name, "x")))
                    .isEqualTo(Outcome.refused(Errors.INVALID_CONFIG, "Unknown broker config name: " + name));
        }
        assertThat(policy.check(node, Map.of("foo", "1", "node.id", "2")))
                .isEqualTo(Outcome.refused(
                        Errors.INVALID_REQUEST,
                        "these keys can only be set in the node's own configuration: [node.id]"));
    }

    /** But for where the node listens, which takes a restart here. */
    @Test
    void everyKeyThatKafkaLetsBeSetAtRunTimeIsTaken() {
        List<String> dynamic = KafkaConfigKeys.SCHEMA.publicKeys().stream()
                .map(key -> key.name)
                .filter(KafkaConfigKeys::isDynamic)
                .filter(name -> !name.startsWith("listener"))
                .toList();
        assertThat(dynamic).hasSizeGreaterThan(90).contains("sasl.kerberos.min.time.before.relogin", "num.io.threads");
        for (String name : dynamic) {
            String key = KafkaConfigKeys.isForOneListener(name) ? "listener.name.a." + name : name;
            assertThat(policy.check(ConfigTarget.broker(1), Map.of(key, allowed(name))))
                    .as(key)
                    .isEqualTo(Outcome.ok());
        }
    }

    private static String allowed(String name) {
        return switch (name) {
            case "compression.type" -> "gzip";
            case "log.cleanup.policy" -> "delete";
            case "log.message.timestamp.type" -> "CreateTime";
            case "ssl.client.auth" -> "required";
            case "log.segment.bytes" -> "1048576";
            case "log.cleaner.min.cleanable.ratio" -> "0.5";
            case "principal.builder.class", "ssl.engine.factory.class" -> "java.lang.Object";
            default ->
                switch (KafkaConfigKeys.SCHEMA.key(name).orElseThrow().type) {
                    case BOOLEAN -> "true";
                    case INT, LONG, DOUBLE -> name.contains("cached.buffer") ? "524288" : "5";
                    default -> "5";
                };
        };
    }

    @Test
    void refusesNodeAndListenerSettingsAtTheWrongScope() {
        assertThat(policy.check(ConfigTarget.brokerDefaults(), Map.of("sasl.kerberos.service.name", "kafka"))
                        .error())
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(policy.check(ConfigTarget.broker(1), Map.of("ssl.keystore.location", "/a"))
                        .message())
                .contains("listener.name.NAME.ssl.keystore.location");
        assertThat(policy.check(
                        ConfigTarget.brokerDefaults(), Map.of("listener.name.a.max.connection.creation.rate", "5")))
                .isEqualTo(Outcome.ok());
        assertThat(policy.check(ConfigTarget.broker(1), Map.of("process.roles", "broker"))
                        .message())
                .isEqualTo("these keys can only be set in the node's own configuration: [process.roles]");
    }

    @Test
    void acceptsTheTopicValuesThatKafkaAccepts() {
        for (var good : Map.of(
                        "retention.ms", "-1",
                        "segment.ms", " 100000 ",
                        "cleanup.policy", "compact,delete",
                        "leader.replication.throttled.replicas", "0:1,1:2",
                        "follower.replication.throttled.replicas", "*",
                        "remote.storage.enable", "false",
                        "min.insync.replicas", "2")
                .entrySet()) {
            assertThat(policy.check(ConfigTarget.topic("t"), Map.of(good.getKey(), good.getValue())))
                    .as(good.toString())
                    .isEqualTo(Outcome.ok());
        }
    }

    @Test
    void refusesValuesThatContradictEachOther() {
        Outcome outcome = policy.check(
                ConfigTarget.topic("t"), Map.of("min.compaction.lag.ms", "10", "max.compaction.lag.ms", "5"));
        assertThat(outcome)
                .isEqualTo(Outcome.refused(
                        Errors.INVALID_CONFIG,
                        "min.compaction.lag.ms (10) must not be greater than max.compaction.lag.ms (5)"));
    }

    @Test
    void refusesABrokerKeyThatTakesARestart() {
        assertThat(policy.check(ConfigTarget.broker(1), Map.of("node.id", "5")))
                .isEqualTo(Outcome.refused(
                        Errors.INVALID_REQUEST,
                        "these keys can only be set in the node's own configuration: [node.id]"));
        assertThat(policy.check(ConfigTarget.brokerDefaults(), Map.of("log.retention.hours", "5"))
                        .error())
                .isEqualTo(Errors.INVALID_REQUEST);
        assertThat(policy.check(ConfigTarget.broker(1), Map.of("log.segment.bytes", "1")))
                .isEqualTo(Outcome.refused(
                        Errors.INVALID_REQUEST,
                        "Invalid value 1 for configuration log.segment.bytes: Value must be at least 1048576"));
        assertThat(policy.check(ConfigTarget.broker(1), Map.of("log.retention.ms", "5")))
                .isEqualTo(Outcome.ok());
        assertThat(policy.check(ConfigTarget.broker(1), Map.of("leader.replication.throttled.rate", "5")))
                .isEqualTo(Outcome.ok());
    }

    @Test
    void validatesAndAcceptsSettingsThatOnlyKafkaUses() {
        for (var bad : Map.of(
                        "num.io.threads",
                        "Invalid value 0 for configuration num.io.threads: Value must be at least 1",
                        "leader.replication.throttled.rate",
                        "Invalid value abc for configuration leader.replication.throttled.rate: Not a number of type"
                                + " LONG",
                        "message.max.bytes",
                        "Invalid value -1 for configuration message.max.bytes: Value must be at least 0",
                        "log.retention.ms",
                        "log.retention.ms must be -1 (no limit) or at least 1")
                .entrySet()) {
            String value =
                    bad.getValue().startsWith("Invalid value ") ? bad.getValue().split(" ")[2] : "0";
            for (ConfigTarget target : List.of(ConfigTarget.broker(1), ConfigTarget.brokerDefaults())) {
                assertThat(policy.check(target, Map.of(bad.getKey(), value)))
                        .isEqualTo(Outcome.refused(Errors.INVALID_REQUEST, bad.getValue()));
            }
        }
        assertThat(policy.check(ConfigTarget.broker(1), Map.of("num.io.threads", "16", "log.retention.ms", "-1")))
                .isEqualTo(Outcome.ok());
    }

    @Test
    void holdsAGroupToItsNodesLimits() {
        assertGroup(
                Map.of("consumer.session.timeout.ms", "500"),
                "consumer.session.timeout.ms must be greater than or equal to group.consumer.min.session.timeout.ms");
        assertGroup(
                Map.of("consumer.session.timeout.ms", "500000"),
                "consumer.session.timeout.ms must be less than or equal to group.consumer.max.session.timeout.ms");
        assertGroup(Map.of("foo", "1"), "Unknown group config name: foo");
        assertGroup(
                Map.of("streams.session.timeout.ms", "5000"),
                "streams.session.timeout.ms must be greater than streams.heartbeat.interval.ms");
        assertThat(policy.check(ConfigTarget.group("g"), Map.of("consumer.session.timeout.ms", "50000")))
                .isEqualTo(Outcome.ok());
        assertThat(policy.check(ConfigTarget.group("g"), Map.of("share.auto.offset.reset", "by_duration:PT1H")))
                .isEqualTo(Outcome.ok());
        assertThat(policy.check(ConfigTarget.group("g"), Map.of("share.auto.offset.reset", "x"))
                        .error())
                .isEqualTo(Errors.INVALID_CONFIG);
    }

    @Test
    void checksClientMetricsSubscriptions() {
        ConfigTarget target = new ConfigTarget(Kind.CLIENT_METRICS, "x");
        assertThat(policy.check(target, Map.of("interval.ms", "1")))
                .isEqualTo(Outcome.refused(
                        Errors.INVALID_REQUEST,
                        "Invalid value 1 for interval.ms, interval must be between 100 and 3600000 (1 hour)"));
        assertThat(policy.check(target, Map.of("match", "foo")))
                .isEqualTo(Outcome.refused(Errors.INVALID_CONFIG, "Illegal client matching pattern: foo"));
        assertThat(policy.check(target, Map.of("match", "client_id=a.*", "metrics", "a,b")))
                .isEqualTo(Outcome.ok());
    }

    @Test
    void appendingStartsFromTheNodesDefault() {
        assertThat(policy.isList(Kind.TOPIC, "cleanup.policy")).isTrue();
        assertThat(policy.isList(Kind.TOPIC, "retention.ms")).isFalse();
        assertThat(policy.isList(Kind.BROKER, "log.cleanup.policy")).isTrue();
        assertThat(policy.defaultValue(Kind.TOPIC, "cleanup.policy")).contains("compact");
        assertThat(policy.defaultValue(Kind.BROKER, "log.cleanup.policy")).contains("compact");
        assertThat(policy.defaultValue(Kind.TOPIC, "leader.replication.throttled.replicas"))
                .contains("");
        assertThat(policy.defaultValue(Kind.TOPIC, "foo")).isEmpty();
    }

    private void assertTopic(String key, String value, String message) {
        assertThat(policy.check(ConfigTarget.topic("t"), Map.of(key, value)))
                .isEqualTo(Outcome.refused(Errors.INVALID_CONFIG, message));
    }

    private void assertGroup(Map<String, String> configs, String message) {
        assertThat(policy.check(ConfigTarget.group("g"), configs))
                .isEqualTo(Outcome.refused(Errors.INVALID_CONFIG, message));
    }
}
