// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Describes for the status which records the shards of a node lack, or have set aside. Any thread may call this. */
public final class LossReports {
    private static final int MAX_NAMES = 5;

    private LossReports() {}

    /** Returns one message if partitions wait because their log is lost here, and otherwise none. */
    public static List<String> lostLogs(List<PartitionLogVerticle> shards) {
        Set<String> partitions = new TreeSet<>();
        Set<Integer> nodes = new TreeSet<>();
        for (PartitionLogVerticle shard : shards) {
            shard.lostLogs().forEach((partition, awaited) -> {
                partitions.add(partition.toString());
                nodes.addAll(awaited);
            });
        }
        return partitions.isEmpty()
                ? List.of()
                : List.of(
                        "these logs are lost, and wait for the replicas on nodes " + nodes + ": " + sample(partitions));
    }

    /** Returns one message if the node holds records that it has set aside, and otherwise none. */
    public static List<String> setAside(List<PartitionLogVerticle> shards) {
        Set<String> partitions = new TreeSet<>();
        shards.forEach(shard ->
                shard.setAside().forEach(it -> partitions.add(it.partition().toString())));
        return partitions.isEmpty()
                ? List.of()
                : List.of("records that the leader lacked are set aside for " + sample(partitions));
    }

    private static String sample(Set<String> names) {
        return String.join(", ", names.stream().limit(MAX_NAMES).toList())
                + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
    }
}
