// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.RemoteStorageConfig;
import io.tailrace.cluster.config.TombstoneHold;
import io.tailrace.cluster.config.TopicConfigs;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.RemoteImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.log.LogConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches each topic's log configuration: its own settings on top of the node's defaults. It is parsed once for all
 * partitions, and again when a setting changes.
 */
final class LogConfigs {

    private static final Logger LOG = LoggerFactory.getLogger(LogConfigs.class);

    private record Parsed(Map<String, String> configs, LogConfig config) {}

    private final Function<ClusterImage, ConfigLayers> layers;
    private final boolean hasRemoteStore;
    private final Map<Uuid, Parsed> byTopic = new HashMap<>();
    private Map<String, Map<String, String>> brokerConfigs = Map.of();

    /** @param layers returns the settings that topics inherit on this node */
    LogConfigs(Function<ClusterImage, ConfigLayers> layers, boolean hasRemoteStore) {
        this.layers = layers;
        this.hasRemoteStore = hasRemoteStore;
    }

    boolean hasRemoteStore() {
        return hasRemoteStore;
    }

    /**
     * Returns true if the topic uses tiered storage and this node has a remote store. Its logs then apply
     * {@code local.retention.*}; otherwise they apply the total retention.
     */
    boolean isTiered(TopicImage topic) {
        return hasRemoteStore && RemoteImage.isTiered(topic);
    }

    LogConfig of(ClusterImage image, TopicImage topic) {
        if (!image.brokerConfigs().equals(brokerConfigs)) {
            brokerConfigs = image.brokerConfigs();
            byTopic.clear();
        }
        Parsed known = byTopic.get(topic.id());
        if (known == null || !known.configs.equals(topic.configs())) {
            known = new Parsed(topic.configs(), parse(image, topic));
            byTopic.put(topic.id(), known);
        }
        return known.config;
    }

    private LogConfig parse(ClusterImage image, TopicImage topic) {
        ConfigLayers node = layers.apply(image);
        LogConfig config = TombstoneHold.applyTo(TopicConfigs.logConfig(node, topic.configs()), node);
        if (config.segments().preallocated()) {
            LOG.warn("topic={}: preallocate does nothing, segments take their space as they are written", topic.name());
        }
        return isTiered(topic) ? RemoteStorageConfig.of(node, topic.configs()).localLog(config) : config;
    }

    /** Drops the cached settings of a deleted topic. */
    void forget(Uuid topicId) {
        byTopic.remove(topicId);
    }
}
