// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.cluster.bus.FollowerTurn;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.bus.Read;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.replication.ReplicationThrottle;
import io.tailrace.cluster.replication.TokenBucket;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Limits the rate at which this node copies replicas that are not in sync. Replicas that move here are limited by
 * {@value ScalingNodes#RATE_KEY}, and by an operator's throttle (KIP-73). Corrupt logs are copied again at the rate of
 * the scrub ({@code log.scrub.io.max.bytes.per.second}). In-sync replicas are never throttled.
 *
 * <p>The fetchers of a node share one instance. Thread-safe.
 */
final class ReplicaCopyThrottle {

    /**
     * A replica that a reassignment moves to this node is copied in small fetches. Each has at most the bytes that the
     * rate limit allows in one second, divided by this number.
     */
    private static final int PIECES_PER_SECOND = 100;

    private static final int MAX_PIECE_FACTOR = 4;

    /** A piece takes this part of the unused rate, which all leaders share. */
    private static final int UNUSED_BYTES_DIVISOR = 8;

    private static final long MIN_PIECE_BYTES = 128 << 10;

    private final int nodeId;
    private final ReplicationThrottle throttle;
    private final TokenBucket recopying = new TokenBucket();
    private final long moveBytesPerSecond;
    private TokenBucket moving = new TokenBucket();
    private long pieceBytes;
    private Map<String, Map<String, String>> settings = Map.of();

    // Volatile, so that isMoving takes no lock for each partition of each fetch.
    private volatile boolean limitsMoves;
    private volatile ClusterImage image = ClusterImage.empty("");

    /**
     * @param recopyBytesPerSecond the rate at which logs that were corrupt are copied again from the leader
     * @param moveBytesPerSecond the rate for replicas that a reassignment moves to this node, unless a dynamic config
     *     overrides it; 0 for no limit
     */
    ReplicaCopyThrottle(int nodeId, long recopyBytesPerSecond, long moveBytesPerSecond, long nowMs) {
        this.nodeId = nodeId;
        this.moveBytesPerSecond = moveBytesPerSecond;
        moveAt(moveBytesPerSecond, nowMs);
        this.throttle = new ReplicationThrottle(ReplicationThrottle.Side.FOLLOWER, nodeId);
        recopying.rate(recopyBytesPerSecond, nowMs);
    }

    @SuppressWarnings("ReferenceEquality") // an unchanged part of the image is the same object
    synchronized void follow(ClusterImage newest, long nowMs) {
        image = newest;
        throttle.follow(newest, nowMs);
        if (newest.brokerConfigs() != settings) {
            settings = newest.brokerConfigs();
            String everywhere = newest.configs(ConfigTarget.brokerDefaults()).get(ScalingNodes.RATE_KEY);
            String here = newest.configs(ConfigTarget.broker(nodeId)).getOrDefault(ScalingNodes.RATE_KEY, everywhere);
            moveAt(here == null ? moveBytesPerSecond : Long.parseLong(here.strip()), nowMs);
        }
    }

    private void moveAt(long bytesPerSecond, long nowMs) {
        pieceBytes = Math.max(MIN_PIECE_BYTES, bytesPerSecond / PIECES_PER_SECOND);
        limitsMoves = bytesPerSecond > 0 && bytesPerSecond != TokenBucket.UNLIMITED;
        if (bytesPerSecond <= 0) {
            moving = new TokenBucket();
        } else {
            moving.rate(bytesPerSecond, nowMs);
        }
    }

    /**
     * Returns the time at which the rate limit for reassignments allows the next fetch of the replicas that are moving
     * to this node.
     */
    synchronized long nextMoveAtMs(long nowMs) {
        return moving.openAtMs(nowMs);
    }

    /** Returns the size of a piece. It is larger while the moves leave a part of their rate unused, as fetches then take too long. */
    synchronized long pieceBytes(long nowMs) {
        return Math.clamp(moving.balance(nowMs) / UNUSED_BYTES_DIVISOR, pieceBytes, MAX_PIECE_FACTOR * pieceBytes);
    }

    /**
     * Returns the size limit for the response to a fetch of these partitions. If any of them is throttled, the limit is
     * only the sum of the default limits per partition. With a higher one, the leader would give each partition a
     * larger share.
     */
    synchronized int maxResponseBytes(List<FollowerTurn.Position> positions) {
        boolean isLimited = false;
        for (FollowerTurn.Position position : positions) {
            isLimited = isLimited || position.recopying() || isThrottled(position.partition());
        }
        long shares = (long) positions.size() * Read.Follower.MAX_PARTITION_BYTES;
        return (int) Math.min(ReplicaServerVerticle.MAX_BYTES, isLimited ? shares : Long.MAX_VALUE);
    }

    /**
     * Returns the time from which neither the operator's replication throttle nor the rate for recopying corrupt logs
     * delays any partition. Returns {@code nowMs} if neither does now.
     */
    synchronized long openAtMs(long nowMs) {
        return Math.max(throttle.openAtMs(nowMs), recopying.openAtMs(nowMs));
    }

    /**
     * Returns true if this partition must not be fetched now, because it has used up the operator's replication
     * throttle or the rate for recopying corrupt logs.
     */
    synchronized boolean holdsBack(FollowerTurn.Position position, long nowMs) {
        return (position.recopying() && recopying.openAtMs(nowMs) > nowMs)
                || (throttle.openAtMs(nowMs) > nowMs && isThrottled(position.partition()));
    }

    /**
     * Counts the bytes of a fetch response against the rate limits that apply to its partitions.
     *
     * @param positions the partitions of the fetch request, which say whether a log is being recopied after corruption
     */
    synchronized void passed(List<FollowerTurn.Position> positions, List<FollowerTurn.Answer> answers, long nowMs) {
        Set<PartitionKey> copiedAnew = new HashSet<>();
        for (FollowerTurn.Position position : positions) {
            if (position.recopying()) {
                copiedAnew.add(position.partition());
            }
        }
        long recopied = 0;
        long throttled = 0;
        long moved = 0;
        for (FollowerTurn.Answer answer : answers) {
            int bytes = answer.records().remaining();
            recopied += copiedAnew.contains(answer.partition()) ? bytes : 0;
            throttled += bytes > 0 && isThrottled(answer.partition()) ? bytes : 0;
            moved += bytes > 0 && isMoving(answer.partition()) ? bytes : 0;
        }
        recopying.take(recopied, nowMs);
        throttle.passed(throttled, nowMs);
        moving.take(moved, nowMs);
    }

    /**
     * Returns true if a reassignment is adding this node as a replica of the partition, and it has not joined the ISR
     * yet. Always returns false if such moves have no rate limit.
     */
    boolean isMoving(PartitionKey partition) {
        TopicImage topic = limitsMoves ? image.topic(partition.topicId()).orElse(null) : null;
        if (topic == null || partition.partition() >= topic.partitions().size()) {
            return false;
        }
        PartitionImage state = topic.partitions().get(partition.partition());
        return state.addingReplicas().contains(nodeId) && !state.isr().contains(nodeId);
    }

    private boolean isThrottled(PartitionKey partition) {
        return throttle.isLimited()
                && image.topic(partition.topicId())
                        .filter(topic -> throttle.concerns(topic, partition.partition(), nodeId))
                        .isPresent();
    }
}
