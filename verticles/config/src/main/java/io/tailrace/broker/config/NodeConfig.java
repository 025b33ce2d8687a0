// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.config;

import java.util.List;
import java.util.Optional;

/**
 * The identity of this node.
 *
 * @param id node id, unique in the cluster
 * @param rack the node's rack, for rack-aware placement and fetching from the closest replica
 * @param stores whether this node keeps partitions
 * @param shards how many threads own partitions; at least 1
 * @param logsJson whether the node's own log has JSON lines instead of text
 */
public record NodeConfig(int id, Optional<String> rack, boolean stores, int shards, boolean logsJson) {

    private static final String NO_STORAGE = "none";

    static final Key<Integer> ID = Key.integer(
            "node.id",
            1,
            -1,
            "",
            "Id of this node, unique in the cluster. It must never change. -1 takes the number from the name of the"
                    + " container or pod. Kafka's older broker.id is read too.");
    static final Key<Optional<String>> RACK = Key.optional(
            "broker.rack",
            "any text",
            "Rack of this node. Replicas are spread over racks, and consumers can read from their own rack.");
    static final Key<String> STORAGE = Key.choice(
            "node.storage",
            "partitions",
            List.of("partitions", NO_STORAGE),
            "none: this node serves clients, browsers and the console, but keeps no partitions. It needs no volume, and may be"
                    + " added and removed at any time. With node.id=-1, its id is 1000 above the number in its name.");
    static final Key<Integer> SHARDS = Key.integer(
            "shards", 0, 0, 1024, "threads", "Number of threads that own partitions. 0 means one for every two cores.");
    static final Key<String> LOG_FORMAT = Key.choice(
            "log.format",
            "text",
            List.of("text", "json"),
            "Format of the lines that the node logs. json prints one object a line, for log collectors.");

    static final List<Key<?>> KEYS = List.of(ID, RACK, STORAGE, SHARDS, LOG_FORMAT);

    static NodeConfig from(Settings settings) {
        int shards = settings.get(SHARDS);
        return new NodeConfig(
                settings.get(ID),
                settings.get(RACK),
                stores(settings),
                shards > 0 ? shards : usualShards(),
                settings.get(LOG_FORMAT).equals("json"));
    }

    static boolean stores(Settings settings) {
        return !settings.get(STORAGE).equals(NO_STORAGE);
    }

    /**
     * Returns one shard per two cores. A request for many partitions wakes every shard, and event loops need cores too.
     */
    private static int usualShards() {
        return (Runtime.getRuntime().availableProcessors() + 1) / 2;
    }
}
