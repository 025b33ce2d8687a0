// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.DiskFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads the segments on the hosts' disks. */
final class ReplicaFiles {

    private final SimCluster cluster;

    ReplicaFiles(SimCluster cluster) {
        this.cluster = cluster;
    }

    /** Checks that the replicas of each partition have the same batches. All nodes must have stopped. */
    void compare(ClusterImage image) {
        for (String topic : List.of(Plan.EVENTS, Plan.BULK)) {
            for (TopicPartition partition : Plan.partitions(topic)) {
                Map<Integer, NavigableMap<Long, String>> replicas = new TreeMap<>();
                image.partition(topic, partition.partition())
                        .orElseThrow()
                        .replicas()
                        .forEach(id ->
                                replicas.put(id, summaries(cluster.host(id).orElseThrow(), partition)));
                compare(partition, replicas);
            }
        }
    }

    private void compare(TopicPartition partition, Map<Integer, NavigableMap<Long, String>> replicas) {
        // Replicas of the bulk topic and of tiered topics delete their old segments at different times.
        long start = partition.topic().equals(Plan.EVENTS) && !cluster.plan.has(Feature.TIERING)
                ? 0
                : replicas.values().stream()
                        .mapToLong(it -> it.isEmpty() ? Long.MAX_VALUE : it.firstKey())
                        .max()
                        .orElseThrow();
        Map.Entry<Integer, NavigableMap<Long, String>> first =
                replicas.entrySet().iterator().next();
        replicas.forEach((id, batches) -> {
            if (!batches.tailMap(start).equals(first.getValue().tailMap(start))) {
                cluster.scheduler.violation(
                        "LOG_DIVERGENCE: " + partition + " differs on nodes " + first.getKey() + " and " + id
                                + ", which end with " + first.getValue().lastEntry() + " and " + batches.lastEntry());
            }
        });
    }

    private static NavigableMap<Long, String> summaries(Host host, TopicPartition partition) {
        NavigableMap<Long, String> summaries = new TreeMap<>();
        batches(host, partition)
                .forEach((offset, it) ->
                        summaries.put(offset, "epoch " + it.partitionLeaderEpoch() + ", CRC " + it.checksum()));
        return summaries;
    }

    /** Returns the batches by their base offsets. */
    static NavigableMap<Long, RecordBatch> batches(Host host, TopicPartition partition) {
        NavigableMap<Long, RecordBatch> batches = new TreeMap<>();
        for (Path segment : segments(host, partition)) {
            read(host, segment).batches().forEach(it -> batches.put(it.baseOffset(), it));
        }
        return batches;
    }

    static MemoryRecords read(Host host, Path segment) {
        try (DiskFile file = host.disk().content().open(segment, Disk.OpenMode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) file.size());
            file.read(bytes, 0);
            return MemoryRecords.readableRecords(bytes.flip());
        }
    }

    static List<Path> segments(Host host, TopicPartition partition) {
        Path directory = Host.LOG_DIRECTORY.resolve(partition.toString());
        return host.disk().list(directory).stream()
                .filter(name -> name.endsWith(".log"))
                .map(directory::resolve)
                .toList();
    }
}
