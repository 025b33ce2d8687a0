// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.command;

import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.controller.MetaProperties;
import java.nio.file.Files;
import java.util.Optional;

/**
 * Detects a node that is configured to find other brokers in ZooKeeper. Each such node would form its own cluster, and
 * clients with all their addresses would split their records among them.
 */
final class ZooKeeperCheck {

    private static final String REMEDY = "To form one cluster, give all nodes the same"
            + " controller.quorum.voters=1@host1:9093,2@host2:9093,3@host3:9093 (KAFKA_CONTROLLER_QUORUM_VOTERS in a"
            + " container). For a single broker, remove zookeeper.connect";

    private ZooKeeperCheck() {}

    /**
     * Returns a warning if the node runs alone despite {@code zookeeper.connect}.
     *
     * @throws RefusedException if the node is new, and its settings show that it is one of several
     */
    static Optional<String> check(BrokerConfig config) {
        if (config.cluster().isClustered()
                || config.explicit().getOrDefault("zookeeper.connect", "").isBlank()) {
            return Optional.empty();
        }
        // A node with data keeps starting, so that its records stay reachable.
        boolean isNew =
                config.storage().dirs().stream().noneMatch(dir -> Files.exists(dir.resolve(MetaProperties.FILE)));
        if (isNew && isOneOfSeveral(config)) {
            throw new RefusedException("node " + config.node().id()
                    + " would become a separate cluster, because Tailrace does not find other brokers by zookeeper.connect. "
                    + REMEDY);
        }
        return Optional.of(
                "this node runs alone: brokers that share its zookeeper.connect are separate clusters. " + REMEDY);
    }

    /** A single Kafka broker serves groups only with one replica of the offsets topic, so files for one broker set that. */
    private static boolean isOneOfSeveral(BrokerConfig config) {
        String replicas = config.explicit().get("offsets.topic.replication.factor");
        return replicas == null ? config.node().id() > 1 : !replicas.strip().equals("1");
    }
}
