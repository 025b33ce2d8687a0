// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.backup.format.PartitionCopy;
import io.tailrace.broker.backup.format.RestorePoint;
import io.tailrace.broker.backup.format.RestoredBatches;
import io.tailrace.broker.store.Secrets;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.RemoteLog;
import io.tailrace.cluster.metadata.TopicImage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** The state that background work must reach once the faults and the clients have ended. Each method lists the defects. */
record EndRules(SimCluster cluster) {

    /** The retained records, the active segment, and the one segment that retention may leave. */
    private static final int MAX_SMALL_LOG_BYTES = 3 * Plan.SMALL_SEGMENT_BYTES;

    /** Retention and compaction keep their topics small, on each replica and in the remote store. */
    List<String> oversizedLogs() {
        List<String> defects = new ArrayList<>();
        ClusterImage image = cluster.image();
        for (String name : List.of(Plan.EXPIRING, Plan.TABLE)) {
            image.topic(name).ifPresent(topic -> {
                for (int id : topic.partitions().getFirst().replicas()) {
                    Host host = cluster.host(id).orElseThrow();
                    long bytes = ReplicaFiles.segments(host, new TopicPartition(name, 0)).stream()
                            .mapToLong(host.disk()::size)
                            .sum();
                    if (bytes > MAX_SMALL_LOG_BYTES) {
                        defects.add(name + " has " + bytes + " bytes on node " + id);
                    } else if (name.equals(Plan.EXPIRING)
                            && hasDueSegment(
                                    host, bytes, topic.partitions().getFirst().leader())) {
                        defects.add(name + " keeps a segment beyond its retention on node " + id);
                    }
                }
                RemoteLog remote = image.remote().log(topic.id(), 0);
                if (remote != null && remote.bytes() > MAX_SMALL_LOG_BYTES) {
                    defects.add(name + " has " + remote.bytes() + " bytes in the remote store");
                }
            });
        }
        return defects;
    }

    /**
     * Returns true if the oldest local segment of the expiring topic is due for deletion. A leader goes by size and age. A
     * follower has other segment boundaries, and keeps each record that its leader has.
     */
    private boolean hasDueSegment(Host host, long logBytes, int leaderId) {
        TopicPartition partition = new TopicPartition(Plan.EXPIRING, 0);
        List<Path> segments = ReplicaFiles.segments(host, partition);
        if (segments.isEmpty() || cluster.plan.has(Feature.TIERING)) {
            return false; // a tiered log deletes its segments only after their upload
        }
        MemoryRecords oldest = ReplicaFiles.read(host, segments.getFirst());
        long newestMs = -1;
        long lastOffset = -1;
        for (RecordBatch batch : oldest.batches()) {
            newestMs = Math.max(newestMs, batch.maxTimestamp());
            lastOffset = batch.lastOffset();
        }
        if (leaderId >= 0 && leaderId != host.id()) {
            Host leader = cluster.host(leaderId).orElseThrow();
            return lastOffset >= 0 && ReplicaFiles.batches(leader, partition).floorKey(lastOffset) == null;
        }
        return logBytes - oldest.sizeInBytes() >= Plan.SMALL_SEGMENT_BYTES
                || (newestMs >= 0 && newestMs < cluster.scheduler.wallClockMs() - Plan.RETENTION_MS);
    }

    /** With nodes in three racks, no rack has most of the voters, or most of the replicas that the controller has placed. */
    List<String> crowdedRacks() {
        Plan plan = cluster.plan;
        if (!plan.has(Feature.RACKS)
                || racks(cluster.hosts().stream().map(Host::id).toList()) < 3) {
            return List.of();
        }
        List<String> defects = new ArrayList<>();
        List<Integer> voters = cluster.quorum.voterIds();
        if (racks(voters) < 3) {
            defects.add("the voters are " + voters);
        }
        // The controller does not undo an operator's move.
        if (!plan.faults().contains(SimFault.REASSIGNMENT)) {
            cluster.image().topics().forEach((name, topic) -> topic.partitions().stream()
                    .filter(it ->
                            racks(it.replicas()) < Math.min(3, it.replicas().size()))
                    .forEach(it -> defects.add(name + " has " + it)));
        }
        return defects;
    }

    private long racks(List<Integer> nodes) {
        return nodes.stream().map(cluster.plan::rackOf).distinct().count();
    }

    /** The newest point of the backup is whole, and has each record at its offset. */
    List<String> gapsInBackup(Workload workload) {
        if (!cluster.plan.has(Feature.BACKUP)) {
            return List.of();
        }
        try {
            RestorePoint point = newestPoint();
            if (point.catalog().isPartial()) {
                return List.of("the newest point is partial: " + point.catalog().lag());
            }
            List<String> defects = new ArrayList<>();
            for (TopicPartition partition : Plan.partitions(Plan.EVENTS)) {
                Map<Long, Long> restored = restore(point, partition);
                workload.consumed(partition).entrySet().stream()
                        .filter(record -> !record.getValue().equals(restored.get(record.getKey())))
                        .limit(1)
                        .forEach(record -> defects.add(partition + " lacks offset " + record.getKey()));
            }
            return defects;
        } catch (IOException unreadable) {
            return List.of(unreadable.toString());
        }
    }

    Optional<PartitionCopy> newestBackupOf(TopicPartition partition) throws IOException {
        return Optional.ofNullable(copyIn(newestPoint(), partition));
    }

    private RestorePoint newestPoint() throws IOException {
        return RestorePoint.find(
                cluster.backupStore,
                Secrets.of(Optional.of(Plan.SECRET)),
                Optional.empty(),
                Long.MAX_VALUE,
                skipped -> {});
    }

    private PartitionCopy copyIn(RestorePoint point, TopicPartition partition) {
        TopicImage topic = cluster.image().topic(partition.topic()).orElseThrow();
        return point.catalog().copies().get(PartitionKey.of(topic, partition.partition()));
    }

    private Map<Long, Long> restore(RestorePoint point, TopicPartition partition) throws IOException {
        PartitionCopy copy = copyIn(point, partition);
        Map<Long, Long> values = new HashMap<>();
        if (copy != null) {
            RestoredBatches.read(point.folder(), copy, bytes -> MemoryRecords.readableRecords(bytes)
                    .batches()
                    .forEach(batch -> {
                        if (!batch.isControlBatch()) {
                            batch.forEach(
                                    it -> values.put(it.offset(), it.value().getLong()));
                        }
                    }));
        }
        return values;
    }
}
