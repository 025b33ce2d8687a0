// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;

/** The topics in which nodes keep their own state, and the changes that would lose it. */
public final class SystemTopics {
    public static final String SCHEMAS = "_schemas";
    public static final String REVOCATIONS = "__token_revocations";
    public static final String AUDIT = "__audit";

    /** The topic config with which an operator lifts the protection. */
    public static final String PROTECTION_KEY = "internal.topic.protection.enable";

    /** A revocation must outlive every token that it ends, and a token lasts at most a day. */
    public static final long REVOCATIONS_RETENTION_MS = 25 * 3_600_000L;

    private static final long MIN_AUDIT_RETENTION_MS = 24 * 3_600_000L;
    private static final int MIN_REVOCATION_BYTES = 65_536;
    private static final String POLICY = TopicConfig.CLEANUP_POLICY_CONFIG;

    /** @param isSafe tests a value; the empty one stands for the nodes' default, which can change at any time */
    private record Rule(String key, String allowed, Predicate<String> isSafe) {}

    private SystemTopics() {}

    public static boolean contains(String topic) {
        return Topic.isInternal(topic) || topic.equals(SCHEMAS) || topic.equals(REVOCATIONS) || topic.equals(AUDIT);
    }

    /** Returns true if the topic must keep its records and partitions. A copy that still follows its source holds no state of its own. */
    public static boolean isProtected(TopicImage topic) {
        return contains(topic.name()) && !isLifted(topic.name(), topic.configs()) && !ImportState.follows(topic);
    }

    private static boolean isLifted(String topic, Map<String, String> configs) {
        return !topic.equals(REVOCATIONS) && !TopicKey.PROTECTION.of(configs);
    }

    /** Returns why a protected topic refuses a change, and the next step. */
    public static String refusal(String topic) {
        return "The internal topic " + topic + " is protected"
                + (topic.equals(REVOCATIONS)
                        ? ", because revoked tokens would work again. Its records expire after 25 hours."
                        : ". To risk the state in it, first set " + PROTECTION_KEY + "=false on the topic.");
    }

    /** Returns why a new or existing topic must not get these configs. A value that it already has passes. */
    public static Optional<String> configDefect(String topic, Map<String, String> configs, ClusterImage image) {
        Optional<TopicImage> known = image.topic(topic);
        // A new topic has nothing to lose yet. But nodes would write revocations to it, whatever its configs are.
        if (!known.map(SystemTopics::isProtected).orElse(topic.equals(REVOCATIONS)) || isLifted(topic, configs)) {
            return Optional.empty();
        }
        return rules(topic).stream()
                .filter(rule -> known.isEmpty()
                        || !value(known.get().configs(), rule.key).equals(value(configs, rule.key)))
                .filter(rule -> !rule.isSafe.test(value(configs, rule.key)))
                .findFirst()
                .map(rule -> rule.key + " must be " + rule.allowed + ". " + refusal(topic));
    }

    private static List<Rule> rules(String topic) {
        return switch (topic) {
            case REVOCATIONS ->
                List.of(
                        exactly(POLICY, "delete"),
                        exactly(TopicConfig.RETENTION_BYTES_CONFIG, "-1"),
                        retention(REVOCATIONS_RETENTION_MS),
                        orDefault(new Rule(
                                TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                                "at least " + MIN_REVOCATION_BYTES,
                                it -> !it.isEmpty() && Long.parseLong(it) >= MIN_REVOCATION_BYTES)),
                        orDefault(exactly(PROTECTION_KEY, "true")));
            case AUDIT ->
                List.of(
                        orDefault(exactly(POLICY, "delete")),
                        orDefault(exactly(TopicConfig.RETENTION_BYTES_CONFIG, "-1")),
                        orDefault(retention(MIN_AUDIT_RETENTION_MS)));
            default -> List.of(exactly(POLICY, "compact"));
        };
    }

    private static Rule exactly(String key, String value) {
        return new Rule(key, value, value::equalsIgnoreCase);
    }

    private static Rule retention(long minMs) {
        return new Rule(
                TopicConfig.RETENTION_MS_CONFIG,
                "-1 or at least " + minMs,
                it -> it.equals("-1") || (!it.isEmpty() && Long.parseLong(it) >= minMs));
    }

    private static Rule orDefault(Rule rule) {
        return new Rule(rule.key, rule.allowed, rule.isSafe.or(String::isEmpty));
    }

    private static String value(Map<String, String> configs, String key) {
        return configs.getOrDefault(key, "").trim();
    }
}
