// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.metadata;

import java.util.Map;

/**
 * The topic config that makes each key a durable stream. One machine at the leader of each partition then orders all its
 * writes, so the topic accepts no other writer, and its keys must stay in their partitions.
 */
public final class StreamTopics {

    public static final String KEY = "durable.streams.enable";

    /** Nodes report level 1 of this feature if they serve such topics, and reject other writers. */
    public static final String FEATURE = "durable.streams.version";

    private StreamTopics() {}

    public static boolean isEnabled(Map<String, String> topicConfigs) {
        String value = topicConfigs.get(KEY);
        return value != null && Boolean.parseBoolean(value.strip());
    }
}
