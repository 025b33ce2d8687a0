// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.util.List;
import org.apache.kafka.common.config.ConfigDef.Type;

/**
 * The settings for fetch requests.
 *
 * @param maxBytes the maximum bytes of records in one response
 * @param sessions the maximum number of incremental fetch sessions (KIP-227)
 * @param byRack whether consumers are sent to replicas in their rack (KIP-392)
 */
public record FetchConfig(int maxBytes, int sessions, boolean byRack) {

    /** The class names of Kafka's replica selectors, which are the valid values. */
    private static final String LEADER_SELECTOR = "org.apache.kafka.common.replica.LeaderSelector";

    private static final String RACK_SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

    static final Key<Integer> MAX_BYTES = Key.integer(
            "fetch.max.bytes", 57_671_680, 1024, "bytes", "Maximum bytes of records in one fetch response.");
    static final Key<Integer> SESSIONS = Key.integer(
            "max.incremental.fetch.session.cache.slots",
            1_000,
            0,
            "sessions",
            "Maximum number of cached incremental fetch sessions.");

    static final Key<String> SELECTOR = new Key<>(
            "replica.selector.class",
            Type.STRING,
            LEADER_SELECTOR,
            "one of " + LEADER_SELECTOR + ", " + RACK_SELECTOR,
            "Where consumers and the gateway read: from leaders, or from an in-sync replica in their own rack (client.rack, broker.rack;"
                    + " KIP-392). Use the same value on all nodes. Other classes cannot be loaded.",
            text -> {
                Key.require(text.isEmpty() || text.equals(LEADER_SELECTOR) || text.equals(RACK_SELECTOR));
                return text;
            });

    static final List<Key<?>> KEYS = List.of(MAX_BYTES, SESSIONS, SELECTOR);

    static FetchConfig from(Settings settings) {
        return new FetchConfig(
                settings.get(MAX_BYTES),
                settings.get(SESSIONS),
                settings.get(SELECTOR).equals(RACK_SELECTOR));
    }
}
