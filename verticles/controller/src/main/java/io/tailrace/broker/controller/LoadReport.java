// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.controller;

import io.tailrace.broker.bus.Bus;
import io.tailrace.broker.time.Metronome;
import io.tailrace.cluster.bus.DescribePartitions;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ControllerReply.HeartbeatTaken;
import io.tailrace.cluster.metadata.NodeLoad;
import io.tailrace.cluster.metadata.PartitionImage;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this node's partition sizes and free space to the controller, one part with each heartbeat. A value is sent
 * again only after it has changed by a few percent.
 *
 * <p>Runs on the heartbeat's context.
 */
final class LoadReport {

    private static final Logger LOG = LoggerFactory.getLogger(LoadReport.class);

    private static final long SAMPLE_INTERVAL_MS = 10_000;

    /** The maximum number of partitions in one heartbeat, which is about 90 kB. */
    private static final int MAX_PARTITIONS = 2_000;

    /** The time over which a partition's traffic is averaged, so that a short burst does not cause a leader change. */
    private static final double AVERAGED_SECONDS = 300;

    /**
     * Reported sizes and rates are rounded up to a multiple of this many bytes, or of a sixteenth of their magnitude if
     * that is larger.
     */
    private static final long MIN_STEP = 4_096;

    /**
     * A sample of a partition's traffic: the total bytes that clients had written at {@code atNanos}, and their average
     * rate.
     */
    private record Written(long bytes, long atNanos, double perSecond) {}

    private final Bus bus;
    private final MetadataPublisher images;
    private final int nodeId;
    private final long minFreeBytes;
    private final Map<PartitionKey, NodeLoad.Replica> sent = new HashMap<>();
    private final Set<TopicPartition> slow = new HashSet<>();
    private Map<PartitionKey, Written> written = new HashMap<>();
    private Map<PartitionKey, NodeLoad.Replica> led = Map.of();
    private List<NodeLoad.Replica> copying = List.of();
    private Deque<Map.Entry<PartitionKey, NodeLoad.Replica>> unsent = new ArrayDeque<>();
    private long usedBytes;
    private long freeBytes;
    private long samples;
    private boolean sampling;
    private boolean fromStart = true;

    /** @param minFreeBytes {@code log.dir.min.free.bytes}, which does not count as free */
    LoadReport(Bus bus, MetadataPublisher images, int nodeId, long minFreeBytes) {
        this.bus = bus;
        this.images = images;
        this.nodeId = nodeId;
        this.minFreeBytes = minFreeBytes;
    }

    /** Samples the logs now and every few seconds. Returns the id of the timer. */
    long start(Vertx vertx) {
        sample();
        return Metronome.setPeriodic(vertx, SAMPLE_INTERVAL_MS, this::sample);
    }

    /** Returns the part of the report for the next heartbeat. */
    NodeLoad next() {
        List<NodeLoad.Replica> part = new ArrayList<>();
        while (!unsent.isEmpty() && part.size() < MAX_PARTITIONS) {
            Map.Entry<PartitionKey, NodeLoad.Replica> replica = unsent.removeFirst();
            sent.put(replica.getKey(), replica.getValue());
            part.add(replica.getValue());
        }
        NodeLoad load =
                new NodeLoad(samples, usedBytes, freeBytes, fromStart, samples > 0 && unsent.isEmpty(), part, copying);
        fromStart = false;
        return load;
    }

    /** Handles the controller's reply to a report. Returns true if the next part should follow at once. */
    boolean answered(HeartbeatTaken answer) {
        images.moves(answer.moves());
        warn(answer.slowCopies());
        if (answer.wantsLoad()) {
            lost();
        }
        return !unsent.isEmpty();
    }

    /** Makes the next report a full one. Call this if the controller has changed, or may have missed a report. */
    void lost() {
        fromStart = true;
        sent.clear();
        compare();
    }

    private void warn(List<TopicPartition> found) {
        slow.retainAll(found);
        for (TopicPartition partition : found) {
            if (slow.add(partition)) {
                LOG.warn(
                        "node={} copies {} more slowly than producers write, so the move does not end: raise"
                                + " replica.move.max.bytes.per.second, or cancel the move",
                        nodeId,
                        partition);
            }
        }
    }

    private void sample() {
        if (sampling) {
            return;
        }
        sampling = true;
        Future.all(bus.askAll(new DescribePartitions()))
                .onSuccess(all -> take(all.list(), System.nanoTime()))
                .onFailure(failure -> LOG.debug("node={} could not look at its logs", nodeId, failure))
                .onComplete(any -> sampling = false);
    }

    private void take(List<DescribePartitions.Reply> shards, long nowNanos) {
        ClusterImage image = images.image();
        Map<PartitionKey, Written> traffic = new HashMap<>();
        Map<PartitionKey, NodeLoad.Replica> leading = new HashMap<>();
        List<NodeLoad.Replica> added = new ArrayList<>();
        long used = 0;
        for (DescribePartitions.Reply shard : shards) {
            for (DescribePartitions.Partition log : shard.partitions()) {
                used += log.bytes();
                PartitionKey key = log.key();
                PartitionImage partition = find(key, image).orElse(null);
                if (partition != null && partition.leader() == nodeId) {
                    Written now = written(key, log, nowNanos);
                    traffic.put(key, now);
                    // Do not round the size during a reassignment, because its progress is computed from the replicas'
                    // sizes.
                    boolean moves = !partition.addingReplicas().isEmpty();
                    leading.put(
                            key,
                            new NodeLoad.Replica(
                                    key.topicId(),
                                    key.partition(),
                                    moves ? log.bytes() : rounded(log.bytes()),
                                    rounded((long) now.perSecond())));
                } else if (partition != null
                        && partition.addingReplicas().contains(nodeId)
                        && !partition.isr().contains(nodeId)
                        && added.size() < MAX_PARTITIONS) {
                    added.add(new NodeLoad.Replica(key.topicId(), key.partition(), log.bytes(), 0));
                }
            }
        }
        written = traffic;
        led = leading;
        copying = added;
        usedBytes = used;
        freeBytes = freeBytes(shards);
        samples++;
        sent.keySet().retainAll(leading.keySet());
        compare();
    }

    private void compare() {
        unsent = new ArrayDeque<>();
        led.forEach((key, replica) -> {
            if (!Objects.equals(sent.get(key), replica)) {
                unsent.add(Map.entry(key, replica));
            }
        });
    }

    private Written written(PartitionKey key, DescribePartitions.Partition log, long nowNanos) {
        long bytes = log.traffic().map(DescribePartitions.Traffic::bytesIn).orElse(0L);
        Written before = written.get(key);
        if (before == null || bytes < before.bytes()) {
            return new Written(bytes, nowNanos, 0);
        }
        double seconds = Math.max(0.001, (nowNanos - before.atNanos()) / (double) TimeUnit.SECONDS.toNanos(1));
        double now = (bytes - before.bytes()) / seconds;
        double weight = Math.min(1, seconds / AVERAGED_SECONDS);
        return new Written(bytes, nowNanos, before.perSecond() + weight * (now - before.perSecond()));
    }

    /**
     * Returns the free space of all log directories. Directories that report the same sizes are assumed to share a file
     * system, and count once.
     */
    private long freeBytes(List<DescribePartitions.Reply> shards) {
        return shards.isEmpty()
                ? 0
                : shards.getFirst().directories().stream()
                        .filter(it -> it.usableBytes() >= 0)
                        .map(it -> Map.entry(it.totalBytes(), it.usableBytes()))
                        .distinct()
                        .mapToLong(it -> Math.max(0, it.getValue() - minFreeBytes))
                        .sum();
    }

    private static Optional<PartitionImage> find(PartitionKey key, ClusterImage image) {
        return image.topic(key.topicId())
                .filter(topic -> key.partition() < topic.partitions().size())
                .map(topic -> topic.partitions().get(key.partition()));
    }

    static long rounded(long bytes) {
        long step = Math.max(MIN_STEP, Long.highestOneBit(bytes) >> 4);
        return (bytes + step - 1) / step * step;
    }
}
