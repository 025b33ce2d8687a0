// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import io.tailrace.cluster.controller.InternalTopic;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * All settings of a node, checked and grouped by area. {@link ConfigLoader} creates it.
 *
 * @param explicit the keys that were set in any layer above the defaults, as text; DescribeConfigs reports them as
 *     static configuration
 * @param resolved the parts of {@code explicit} that config providers have supplied
 * @param warnings messages for the operator, such as about keys without effect, one line each
 */
public record BrokerConfig(
        NodeConfig node,
        ListenersConfig listeners,
        NetworkConfig network,
        StorageConfig storage,
        TopicConfig topics,
        GroupConfig groups,
        TransactionConfig transactions,
        FetchConfig fetch,
        MetadataConfig metadata,
        ClusterConfig cluster,
        HttpConfig http,
        SecurityConfig security,
        Map<String, String> explicit,
        ResolvedValues resolved,
        List<String> warnings) {

    /** Returns the topics in which coordinators and the schema registry keep their state. */
    public List<InternalTopic> internalTopics() {
        return Stream.concat(
                        Stream.of(
                                groups.offsetsTopic(),
                                transactions.stateTopic(),
                                groups.share().stateTopic()),
                        http.registry().topics().stream())
                .toList();
    }

    /**
     * Returns this configuration with dynamic settings applied at the highest priority. Its warnings concern only those
     * settings.
     *
     * @throws ConfigException if a value is invalid
     */
    public BrokerConfig with(Map<String, String> setAtRunTime) {
        return with(setAtRunTime, this);
    }

    /** Like {@link #with(Map)}, but takes the key stores and trust stores with unchanged settings from {@code current}. */
    public BrokerConfig with(Map<String, String> setAtRunTime, BrokerConfig current) {
        BrokerConfig changed = new ConfigLoader()
                .loaded(this, current.security.stores())
                .runTime(setAtRunTime)
                .load();
        List<String> news = changed.warnings.stream()
                .filter(line -> line.contains(" from " + ConfigLoader.AT_RUN_TIME + " ")
                        || setAtRunTime.keySet().stream().anyMatch(key -> line.startsWith(key + " ")))
                .toList();
        return new BrokerConfig(
                changed.node,
                changed.listeners,
                changed.network,
                changed.storage,
                changed.topics,
                changed.groups,
                changed.transactions,
                changed.fetch,
                changed.metadata,
                changed.cluster,
                changed.http,
                changed.security,
                changed.explicit,
                resolved,
                news);
    }

    /** Returns the default configuration: loopback, port 9092, and the directory {@code data}. */
    public static BrokerConfig defaults() {
        return of(Map.of());
    }

    /** Returns the defaults with these overrides, for tests and embedding. The environment is not read. */
    public static BrokerConfig of(Map<String, String> values) {
        return new ConfigLoader().overrides(values).load();
    }
}
