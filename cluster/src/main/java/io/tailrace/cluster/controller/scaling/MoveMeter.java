// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import io.tailrace.cluster.controller.ReplicaIndex;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.MoveProgress;
import io.tailrace.cluster.metadata.NodeLoad;
import io.tailrace.cluster.metadata.Outcome;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.Errors;

/** Measures how much of the moves of replicas is left, and estimates how long it takes. */
public final class MoveMeter {

    private static final long LOOK_MS = 5_000;

    /** The rate is that of the last two minutes. */
    private static final int SAMPLES = 24;

    /** Stands for the time that a replica takes besides its bytes. */
    private static final long BYTES_PER_REPLICA = 100_000;

    /** @param bytes to copy for these replicas */
    record Ahead(long replicas, long bytes) {

        Ahead plus(Ahead other) {
            return new Ahead(replicas + other.replicas, bytes + other.bytes);
        }

        private long work() {
            return bytes + replicas * BYTES_PER_REPLICA;
        }
    }

    private record Sample(long atMs, long work) {}

    private final ReplicaIndex index;
    private final NodeLoads loads;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private Optional<MoveProgress> progress = Optional.empty();
    private long lookedMs = Long.MIN_VALUE / 2;

    public MoveMeter(ReplicaIndex index, NodeLoads loads) {
        this.index = index;
        this.loads = loads;
    }

    /** Empty while no replica has to move. */
    public Optional<MoveProgress> progress() {
        return progress;
    }

    /** Looks how much is left, every few seconds. */
    public void look(long nowMs, ClusterImage image, boolean blocked, int slowCopies) {
        if (nowMs - lookedMs < LOOK_MS) {
            return;
        }
        lookedMs = nowMs;
        index.follow(image);
        ScalingNodes nodes = new ScalingNodes(image, index, loads, Set.of());
        Ahead leaving = leaving(nodes, image);
        Ahead all = leaving.plus(copying(image)).plus(joining(nodes, image));
        if (all.replicas() == 0) {
            samples.clear();
            progress = Optional.empty();
            return;
        }
        long missing = blocked ? Math.max(1, leaving.bytes() - nodes.freeBytes()) : 0;
        progress = Optional.of(
                new MoveProgress(all.replicas(), all.bytes(), secondsLeft(nowMs, all.work()), missing, slowCopies));
    }

    private long secondsLeft(long nowMs, long work) {
        if (!samples.isEmpty() && work > samples.getLast().work()) {
            samples.clear(); // more has to move than before
        }
        samples.add(new Sample(nowMs, work));
        if (samples.size() > SAMPLES) {
            samples.removeFirst();
        }
        long done = samples.getFirst().work() - work;
        long tookMs = nowMs - samples.getFirst().atMs();
        return done == 0 ? -1 : Math.round(work / (double) done * tookMs / 1_000);
    }

    /**
     * Why the leaving nodes of an image cannot be emptied: the others lack space for their data. Empty if nothing is in
     * the way.
     */
    public Optional<Outcome> shortage(ClusterImage image) {
        if (loads.areIncomplete(image)) {
            return Optional.of(Outcome.refused(
                    Errors.REQUEST_TIMED_OUT,
                    "Not all nodes have reported the sizes of their partitions yet. Try again in a few seconds."));
        }
        index.follow(image);
        ScalingNodes nodes = new ScalingNodes(image, index, loads, Set.of());
        long needed = leaving(nodes, image).bytes();
        long free = nodes.freeBytes();
        return needed <= free
                ? Optional.empty()
                : Optional.of(Outcome.refused(
                        Errors.POLICY_VIOLATION,
                        "The data does not fit: nodes " + nodes.takers() + " would have to copy " + needed
                                + " bytes and have room for " + free + ", so " + (needed - free)
                                + " bytes are missing. Nothing was moved. Moves fill disks up to "
                                + loads.diskMaxPercent() + " % (replica.move.disk.max.percent)."));
    }

    /** Replicas of leaving and lost nodes that other nodes can take. */
    private Ahead leaving(ScalingNodes nodes, ClusterImage image) {
        long replicas = 0;
        long bytes = 0;
        Set<Integer> gone = nodes.gone();
        Set<TopicImage> topics = new HashSet<>();
        gone.forEach(node -> topics.addAll(index.on(node, image)));
        for (TopicImage topic : topics) {
            for (PartitionImage partition : topic.partitions()) {
                long have = partition.replicas().stream()
                        .filter(it -> gone.contains(it)
                                && !partition.removingReplicas().contains(it))
                        .count();
                if (have > 0) {
                    long takers = nodes.takers().stream()
                            .filter(it -> !partition.replicas().contains(it))
                            .count();
                    replicas += Math.min(have, takers);
                    bytes += Math.min(have, takers) * loads.bytes(topic.id(), partition.index());
                }
            }
        }
        return new Ahead(replicas, bytes);
    }

    /** Replicas that are being copied. */
    private Ahead copying(ClusterImage image) {
        Ahead sum = new Ahead(0, 0);
        for (int node : image.brokers().keySet()) {
            sum = sum.plus(new Ahead(index.copying(node).size(), loads.missing(node, image)));
        }
        return sum;
    }

    /** What nodes that join lack to their share, with replicas of average size. */
    private Ahead joining(ScalingNodes nodes, ClusterImage image) {
        if (nodes.joining().isEmpty()) {
            return new Ahead(0, 0);
        }
        long replicas = 0;
        long bytes = 0;
        for (int node : image.brokers().keySet()) {
            NodeLoad load = loads.of(node);
            replicas += index.staying(node);
            bytes += load == null ? 0 : load.usedBytes();
        }
        long share = replicas / nodes.takers().size();
        long missing = nodes.joining().stream()
                .mapToLong(it -> Math.max(0, share - index.staying(it)))
                .sum();
        return new Ahead(missing, replicas == 0 ? 0 : (long) (missing * (double) bytes / replicas));
    }
}
