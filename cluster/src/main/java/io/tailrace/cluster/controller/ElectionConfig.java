// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigPolicy;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.LeaderRacks;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Looks up a topic's election settings: its own override, else the cluster's dynamic default, else this node's default.
 */
final class ElectionConfig {

    private final ConfigPolicy policy;

    ElectionConfig(ConfigPolicy policy) {
        this.policy = policy;
    }

    /** Returns the election rules of a topic. Every active node may lead. */
    Leadership.Rules of(TopicImage topic, ClusterImage image) {
        return new Leadership.Rules(
                node -> BrokerChanges.isActive(node, image),
                Integer.parseInt(value(topic, image, TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "1")),
                Boolean.parseBoolean(value(topic, image, TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG, "false")),
                LeaderRacks.of(topic.configs(), image));
    }

    private String value(TopicImage topic, ClusterImage image, String key, String last) {
        Map<String, String> clusterWide = image.configs(ConfigTarget.brokerDefaults());
        return Optional.ofNullable(topic.configs().get(key))
                .or(() -> Optional.ofNullable(clusterWide.get(key)))
                .or(() -> policy.defaultValue(ConfigTarget.Kind.TOPIC, key))
                .orElse(last)
                .strip();
    }
}
