// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.simulation;

import io.tailrace.broker.simulation.platform.SimProcess;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.log.LogFailure;
import io.tailrace.log.PartitionLog;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Checks the invariants of replication inside the nodes, at each election, commit, truncation and deletion. It notices a
 * mistake even if no later fault turns it into a loss.
 *
 * <p>One log writes each epoch, so an offset and its epoch identify a record and all records before it.
 */
final class Oracle {

    /** Long enough for a report to reach the controller, even if faults delay it. */
    private static final long MAX_REPORT_MS = 30_000;

    /** The log of a partition on one host. The offsets outlive the process. */
    private static final class Replica {
        SimProcess process;
        PartitionLog log;
        long endOffset;
        long durableEndOffset;

        /** Returns false if the log cannot be read without I/O. */
        boolean refresh() {
            boolean isReadable = log != null && log.isOnline() && log.isInMemory();
            if (isReadable) {
                endOffset = log.logEndOffset();
                durableEndOffset = log.durableEndOffset();
            }
            return isReadable;
        }

        @Override
        public String toString() {
            return "synced to " + durableEndOffset + " of " + endOffset;
        }
    }

    private static final class Partition {
        final Map<Integer, Replica> replicas = new TreeMap<>();
        final Map<Integer, SimProcess> leadersByEpoch = new HashMap<>();

        /** The epochs of the committed records, by their first offset. */
        final NavigableMap<Long, Integer> committedEpochs = new TreeMap<>();

        /** For each host whose directory was removed, when it was first seen in the ELR after that. */
        final Map<Integer, Long> removedFrom = new HashMap<>();

        long committedEnd;
        long acknowledgedEnd;

        /** Returns true if the log has the committed records below the offset, or has deleted them. */
        boolean matches(PartitionLog log, long endOffset) {
            return endOffset <= log.logStartOffset()
                    || (endOffset <= log.logEndOffset()
                            && log.epochAt(endOffset - 1)
                                    == committedEpochs.floorEntry(endOffset - 1).getValue());
        }
    }

    private final SimCluster cluster;
    private final Map<TopicPartition, Partition> partitions = new HashMap<>();
    private final Set<SimProcess> cleanlyStopped = new HashSet<>();

    private final Set<Integer> damagedHosts = new HashSet<>();

    Oracle(SimCluster cluster) {
        this.cluster = cluster;
    }

    private Partition partition(TopicPartition name) {
        return partitions.computeIfAbsent(name, first -> new Partition());
    }

    private SimProcess caller() {
        return cluster.scheduler.currentProcess();
    }

    /** Records the state of a log of the calling node. */
    void observe(PartitionLog log) {
        if (caller() != null) {
            Replica replica =
                    partition(log.topicPartition()).replicas.computeIfAbsent(caller().host(), first -> new Replica());
            replica.process = caller();
            replica.log = log;
            replica.refresh();
        }
    }

    /** Returns for each replica whether it is known to have the records from this offset on, and has no damage. */
    List<Boolean> hasFrom(TopicPartition name, long offset) {
        return image(name).replicas().stream()
                .map(partition(name).replicas::get)
                .map(it -> it != null
                        && it.process.isAlive()
                        && !damagedHosts.contains(it.process.host())
                        && it.refresh()
                        && it.log.logStartOffset() <= offset)
                .toList();
    }

    void onDamage(Host host) {
        damagedHosts.add(host.id());
    }

    /** Returns true if damage has given the caller's last batch an epoch that no leader has had. The CRC does not cover that field. */
    boolean hasDamagedEpoch(PartitionLog log) {
        return damagedHosts.contains(caller().host())
                && log.latestEpoch() > image(log.topicPartition()).leaderEpoch();
    }

    void onRemovedDirectory(Host host, String name) {
        partitions.forEach((key, partition) -> {
            if (key.toString().equals(name)) {
                partition.removedFrom.put(host.id(), Long.MAX_VALUE);
            }
        });
    }

    /**
     * Returns true if the node has had no time to report that its directory was removed. The controller cannot know that
     * earlier, and keeps it in the ELR.
     */
    private boolean mayNotHaveReported(Partition partition, int id) {
        long nowMs = cluster.scheduler.nowMs();
        Long seenMs = partition.removedFrom.computeIfPresent(id, (node, firstMs) -> Math.min(firstMs, nowMs));
        return seenMs != null && nowMs - seenMs < MAX_REPORT_MS;
    }

    /** Returns true if the record is not committed, and no other replica is eligible. */
    boolean isOnlyAt(Host host, TopicPartition name, long offset) {
        return offset >= partition(name).committedEnd && eligible(image(name)).equals(List.of(host.id()));
    }

    /** Returns true if each committed record is also on another disk than this host's. */
    boolean canSpareDiskOf(Host host) {
        return cluster.plan.minInSync() > 1
                || cluster.partitions().stream()
                        .noneMatch(it -> eligible(image(it)).equals(List.of(host.id())));
    }

    void onFailedRecovery(LogFailure failure) {
        cluster.count("failed recoveries: " + failure.cause().kind());
    }

    void onCleanShutdown() {
        cleanlyStopped.add(caller());
    }

    /** Checks that one process leads an epoch. Its successor may continue the epoch only after a clean shutdown. */
    void onElection(PartitionLog log, int epoch) {
        if (caller() != null) {
            SimProcess earlier = partition(log.topicPartition()).leadersByEpoch.put(epoch, caller());
            require(
                    earlier == null
                            || earlier.equals(caller())
                            || (earlier.host() == caller().host() && cleanlyStopped.contains(earlier)),
                    () -> "TWO_LEADERS: two processes lead " + log.topicPartition() + " in epoch " + epoch);
            checkEligibleReplicas(log.topicPartition());
        }
    }

    void onHighWatermark(PartitionLog log, long highWatermark) {
        if (caller() == null) {
            return;
        }
        TopicPartition name = log.topicPartition();
        Partition partition = partition(name);
        long endOffset = Math.min(highWatermark, partition.committedEnd);
        require(
                partition.matches(log, endOffset),
                () -> "DIVERGENT_COMMIT: node " + caller().host() + " has other records of " + name + " below "
                        + highWatermark + " than were committed");
        if (highWatermark > partition.committedEnd) {
            require(
                    // A restore appends batches with the epochs that they had.
                    Restores.isCopy(name) || caller().equals(partition.leadersByEpoch.get(log.latestEpoch())),
                    () -> "FOLLOWER_COMMITS: node " + caller().host() + " commits " + name + " up to " + highWatermark);
            commit(partition, log, highWatermark);
            checkDisks(name, partition);
            checkEligibleReplicas(name);
        }
    }

    private void commit(Partition partition, PartitionLog log, long highWatermark) {
        for (long offset = partition.committedEnd; offset < highWatermark; ) {
            int epoch = log.epochAt(offset);
            if (offset == 0 || epoch != partition.committedEpochs.lastEntry().getValue()) {
                partition.committedEpochs.put(offset, epoch);
            }
            offset = Math.max(offset + 1, log.epochEnd(epoch).endOffset()); // a loss leaves a gap of 10^12
        }
        partition.committedEnd = highWatermark;
        cluster.count("commits");
    }

    /** Checks that the committed records are on {@code min.insync.replicas} disks. */
    private void checkDisks(TopicPartition name, Partition partition) {
        int disks = 0;
        for (Replica replica : partition.replicas.values()) {
            replica.refresh();
            if (replica.durableEndOffset >= partition.committedEnd) {
                disks++;
            } else if (replica.endOffset >= partition.committedEnd) {
                cluster.count("commits with an unsynced replica");
            }
        }
        require(
                disks >= cluster.plan.minInSync(),
                () -> "TOO_FEW_DISKS: " + name + " is committed up to " + partition.committedEnd
                        + ", and the nodes have " + partition.replicas);
    }

    void onAcknowledged(TopicPartition name, long endOffset) {
        require(
                endOffset <= partition(name).committedEnd,
                () -> "UNCOMMITTED_ACKNOWLEDGEMENT: " + name + " is acknowledged up to " + endOffset);
        partition(name).acknowledgedEnd = Math.max(acknowledgedEnd(name), endOffset);
    }

    long committedEnd(TopicPartition name) {
        return partition(name).committedEnd;
    }

    /** Returns the offset after the last record that was acknowledged with {@code acks=all}. */
    long acknowledgedEnd(TopicPartition name) {
        return partitions.containsKey(name) ? partition(name).acknowledgedEnd : 0;
    }

    /** Returns a check that an end is not below any record that is acknowledged now. */
    LongConsumer endCheck(TopicPartition name, String read) {
        long acknowledged = acknowledgedEnd(name);
        long beganMs = cluster.scheduler.nowMs();
        return end -> require(
                end >= acknowledged,
                () -> "STALE_END: " + read + " reports that " + name + " ends at " + end + ", but " + acknowledged
                        + " was acknowledged when it began at " + beganMs + " ms: " + image(name));
    }

    void onTruncation(PartitionLog log) {
        cluster.count("truncations");
        checkEligibleReplicas(log.topicPartition());
    }

    void onDeletion(TopicPartition name) {
        if (caller() != null) {
            PartitionImage image = image(name);
            require(
                    partition(name).committedEnd == 0 || !eligible(image).contains(caller().host()),
                    () -> "INCOMPLETE_REPLICA: node " + caller().host() + " deletes " + name + ": " + image);
            partition(name).replicas.computeIfPresent(caller().host(), (host, replica) -> {
                replica.log = null;
                return replica;
            });
        }
    }

    void checkAllEligibleReplicas() {
        partitions.keySet().forEach(this::checkEligibleReplicas);
    }

    /** Checks that each replica which the controller may elect has synced all committed records. */
    private void checkEligibleReplicas(TopicPartition name) {
        Partition partition = partition(name);
        PartitionImage image = image(name);
        for (int id : eligible(image)) {
            Replica replica = partition.replicas.get(id);
            Host host = cluster.host(id).orElseThrow();
            boolean isLeading =
                    replica != null && replica.process.equals(partition.leadersByEpoch.get(image.leaderEpoch()));
            if (damagedHosts.contains(id)
                    && !isLeading
                    && (image.leader() == id
                            || image.leader() == PartitionImage.NO_LEADER
                            || image.elr().contains(id))) {
                continue; // recovery may have cut its log, and it compares that with the others before it leads
            }
            // The controller learns of a crash only when the node registers again.
            if (replica != null && host.isServing() && replica.process.isAlive() && replica.refresh()) {
                if (image.elr().contains(id) && mayNotHaveReported(partition, id)) {
                    continue;
                }
                require(
                        replica.durableEndOffset >= partition.committedEnd
                                && partition.matches(replica.log, partition.committedEnd),
                        () -> "INCOMPLETE_REPLICA: " + name + " is committed up to " + partition.committedEnd
                                + ", and node " + id + " has " + replica + ": " + image);
            }
        }
    }

    private PartitionImage image(TopicPartition name) {
        return cluster.imageOf(name);
    }

    private static List<Integer> eligible(PartitionImage image) {
        return image.elr().isEmpty()
                ? image.isr()
                : Stream.concat(image.isr().stream(), image.elr().stream()).toList();
    }

    void require(boolean holds, Supplier<String> violation) {
        if (!holds) {
            cluster.scheduler.violation(violation.get());
        }
    }
}
