// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.util.List;
import java.util.Map;

/**
 * The defaults for new topics.
 *
 * @param partitions the default number of partitions
 * @param replicationFactor the default replication factor
 * @param autoCreate whether a Metadata request may create a topic
 * @param defaults the defaults that the operator set, by topic config name such as {@code retention.ms}; a topic's own
 *     config overrides them
 */
public record TopicConfig(
        int partitions, short replicationFactor, boolean autoCreate, boolean deletable, Map<String, String> defaults) {

    static final Key<Integer> PARTITIONS =
            Key.integer("num.partitions", 1, 1, "partitions", "Default number of partitions of a new topic.");
    static final Key<Integer> REPLICATION = Key.integer(
            "default.replication.factor",
            3,
            1,
            Short.MAX_VALUE,
            "replicas",
            "Default number of replicas of a new topic. In a smaller cluster the topic has fewer, and gets the rest when"
                    + " nodes join.");
    static final Key<Boolean> AUTO_CREATE =
            Key.flag("auto.create.topics.enable", true, "Whether a request for an unknown topic creates the topic.");
    static final Key<Boolean> DELETABLE = Key.flag("delete.topic.enable", true, "Whether topics can be deleted.");

    static final List<Key<?>> KEYS = List.of(PARTITIONS, REPLICATION, AUTO_CREATE, DELETABLE);

    static TopicConfig from(Settings settings) {
        return new TopicConfig(
                settings.get(PARTITIONS),
                settings.get(REPLICATION).shortValue(),
                settings.get(AUTO_CREATE),
                settings.get(DELETABLE),
                TopicDefaults.from(settings));
    }
}
