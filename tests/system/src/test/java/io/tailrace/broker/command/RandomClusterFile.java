// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** A random cluster file, and the facts that Kafka's own client must find in a cluster that equals it. */
final class RandomClusterFile {

    final Set<String> facts = new TreeSet<>();
    final Map<String, String> passwords = new TreeMap<>();
    final Map<String, String> schemas = new TreeMap<>();
    final StringBuilder text = new StringBuilder();

    private final Random random;

    /** All names begin with the owner's. The password of a user is in the variable of the same name as the password. */
    RandomClusterFile(String owner, int partitions, Random random) {
        this.random = random;
        text.append("owner: " + owner + "\nviews: {}\ntopics:\n");
        for (String topic : some(names(owner))) {
            text.append("  %s: { partitions: %d, config: %s }\n"
                    .formatted(topic, partitions, settings(topic, "retention.ms", "segment.ms")));
            facts.add(topic + " partitions=" + partitions);
        }
        text.append("groups:\n");
        for (String group : some(names(owner))) {
            text.append("  %s: { config: %s }\n"
                    .formatted(group, settings(group, "share.retry.backoff.ms", "share.retry.backoff.max.ms")));
        }
        text.append("quotas:\n");
        for (String client : some(names(owner))) {
            String limits = settings(client, "producer_byte_rate", "consumer_byte_rate");
            text.append(limits.equals("{}") ? "" : "  - { client: %s, limits: %s }\n".formatted(client, limits));
        }
        text.append("schemas:\n");
        for (String subject : some(names(owner))) {
            schemas.put(subject, random.nextBoolean() ? "\"int\"" : "\"string\"");
            text.append("  %s: { type: avro, compatibility: none, schema: '%s' }\n"
                    .formatted(subject, schemas.get(subject)));
        }
        text.append("users:\n");
        some(names(owner)).forEach(this::addUser);
    }

    static List<String> names(String owner) {
        return List.of(owner + "-a", owner + "-b", owner + "-c");
    }

    private List<String> some(List<String> all) {
        return all.stream().filter(any -> random.nextInt(5) < 3).toList();
    }

    private String settings(String object, String... keys) {
        List<String> entries = new ArrayList<>();
        for (String key : some(List.of(keys))) {
            int value = 50_000 + random.nextInt(2);
            entries.add(key + ": " + value);
            facts.add(object + " " + key + "=" + value);
        }
        return "{" + String.join(", ", entries) + "}";
    }

    private void addUser(String user) {
        text.append("  " + user + ":\n");
        if (random.nextBoolean()) {
            passwords.put(user, random.nextBoolean() ? "ONE" : "TWO");
            text.append("    password: { env: " + passwords.get(user) + " }\n");
            facts.add(user + " logs in");
        }
        for (String permission : List.of("allow", "deny")) {
            text.append("    " + permission + ":\n");
            for (String operation : some(List.of("read", "all"))) {
                boolean isPrefix = random.nextBoolean();
                text.append(
                        "      - { operations: [%s], topic: shared%s }\n".formatted(operation, isPrefix ? "*" : ""));
                facts.add(String.join(" ", user, permission, operation, isPrefix ? "prefixed" : "literal"));
            }
        }
    }

    static Set<String> factsOf(String owner, Admin admin) throws Exception {
        Set<String> facts = new TreeSet<>();
        List<String> topics = admin.listTopics().names().get().stream()
                .filter(names(owner)::contains)
                .toList();
        admin.describeTopics(topics)
                .allTopicNames()
                .get()
                .forEach((name, it) ->
                        facts.add(name + " partitions=" + it.partitions().size()));
        List<ConfigResource> resources = new ArrayList<>();
        topics.forEach(it -> resources.add(new ConfigResource(ConfigResource.Type.TOPIC, it)));
        names(owner).forEach(it -> resources.add(new ConfigResource(ConfigResource.Type.GROUP, it)));
        admin.describeConfigs(resources).all().get().forEach((resource, config) -> config.entries().stream()
                .filter(it -> it.source().name().matches("DYNAMIC_(TOPIC|GROUP)_CONFIG"))
                .forEach(it -> facts.add(resource.name() + " " + it.name() + "=" + it.value())));
        admin.describeClientQuotas(ClientQuotaFilter.all())
                .entities()
                .get()
                .forEach((entity, limits) -> limits.forEach((key, value) ->
                        facts.add(entity.entries().get("client-id") + " " + key + "=" + value.longValue())));
        admin.describeUserScramCredentials().users().get().forEach(user -> facts.add(user + " logs in"));
        admin.describeAcls(AclBindingFilter.ANY)
                .values()
                .get()
                .forEach(it -> facts.add("%s %s %s %s"
                        .formatted(
                                it.entry().principal().replace("User:", ""),
                                it.entry().permissionType(),
                                it.entry().operation(),
                                it.pattern().patternType())
                        .toLowerCase(Locale.ROOT)));
        facts.removeIf(fact -> !fact.startsWith(owner + "-"));
        return facts;
    }
}
