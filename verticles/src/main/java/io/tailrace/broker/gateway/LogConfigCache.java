// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import io.tailrace.cluster.config.ConfigLayers;
import io.tailrace.cluster.config.TopicConfigs;
import io.tailrace.log.LogConfig;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Parses the configuration of equal topics once. Each table needs it for each new reader and each change of metadata. Thread-safe. */
public final class LogConfigCache {

    /** An entry takes less than 1 kB, because its maps are those of the metadata. */
    private static final int MAX_ENTRIES = 128;

    private record Entry(ConfigLayers layers, LogConfig config) {}

    private final Map<Map<String, String>, Entry> entries = new ConcurrentHashMap<>();

    public LogConfig get(ConfigLayers layers, Map<String, String> overrides) {
        Entry entry = entries.get(overrides);
        if (entry == null || !entry.layers.equals(layers)) {
            if (entries.size() >= MAX_ENTRIES) {
                entries.clear();
            }
            entry = new Entry(layers, TopicConfigs.logConfig(layers, overrides));
            entries.put(overrides, entry);
        }
        return entry.config;
    }
}
