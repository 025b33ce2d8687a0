// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import io.tailrace.cluster.bus.FollowerTurn;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.controller.scaling.ScalingNodes;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.replication.ReplicationThrottle;
import io.tailrace.cluster.replication.TokenBucket;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What this node copies no faster than it may: replicas that move here at {@value ScalingNodes#RATE_KEY}, and at the rate that an operator sets for a move
 * (KIP-73); what was corrupt and is copied anew at the rate of the scrub ({@code log.scrub.io.max.bytes.per.second}). What is in sync is never held back.
 *
 * <p>Shared by the fetchers of a node; on their context.
 */
final class CopyPace {

    /** A piece of a move is what the rate allows in 10 ms. */
    private static final int PIECES_PER_SECOND = 100;

    private static final long LEAST_PIECE_BYTES = 128 << 10;

    private final int nodeId;
    private final ReplicationThrottle throttle;
    private final TokenBucket mending = new TokenBucket();
    private final long moveBytesPerSecond;
    private TokenBucket moving = new TokenBucket();
    private long pieceBytes;
    private Map<String, Map<String, String>> settings = Map.of();
    private ClusterImage image = ClusterImage.empty("");

    /**
     * @param mendingBytesPerSecond for logs that were corrupt
     * @param moveBytesPerSecond for replicas that move here, unless another rate is set at run time; 0 for no limit
     */
    CopyPace(int nodeId, long mendingBytesPerSecond, long moveBytesPerSecond, long nowMs) {
        this.nodeId = nodeId;
        this.moveBytesPerSecond = moveBytesPerSecond;
        moveAt(moveBytesPerSecond, nowMs);
        this.throttle = new ReplicationThrottle(ReplicationThrottle.Side.FOLLOWER, nodeId);
        mending.rate(mendingBytesPerSecond, nowMs);
    }

    @SuppressWarnings("ReferenceEquality") // images share what did not change
    void follow(ClusterImage newest, long nowMs) {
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
        pieceBytes = Math.max(LEAST_PIECE_BYTES, bytesPerSecond / PIECES_PER_SECOND);
        if (bytesPerSecond <= 0) {
            moving = new TokenBucket();
        } else {
            moving.rate(bytesPerSecond, nowMs);
        }
    }

    /** When the rate for moves allows the next piece ({@link MovePieces}). */
    long nextMoveAtMs(long nowMs) {
        return moving.openAtMs(nowMs);
    }

    long pieceBytes() {
        return pieceBytes;
    }

    /** When {@link #holdsBack} holds nothing back any more; {@code nowMs} if it holds nothing back now. */
    long openAtMs(long nowMs) {
        return Math.max(throttle.openAtMs(nowMs), mending.openAtMs(nowMs));
    }

    /** Whether the operator's throttle or the rate of the scrub forbids fetching this partition now. */
    boolean holdsBack(FollowerTurn.Position position, long nowMs) {
        return (position.mending() && mending.openAtMs(nowMs) > nowMs)
                || (throttle.openAtMs(nowMs) > nowMs && isThrottled(position.partition()));
    }

    /**
     * This came.
     *
     * @param positions that were asked for with the last fetch: no others are copied anew
     */
    void passed(List<FollowerTurn.Position> positions, List<FollowerTurn.Answer> answers, long nowMs) {
        Set<PartitionKey> copiedAnew = positions.stream()
                .filter(FollowerTurn.Position::mending)
                .map(FollowerTurn.Position::partition)
                .collect(Collectors.toSet());
        long mended = 0;
        long throttled = 0;
        long moved = 0;
        for (FollowerTurn.Answer answer : answers) {
            int bytes = answer.records().remaining();
            mended += copiedAnew.contains(answer.partition()) ? bytes : 0;
            throttled += bytes > 0 && isThrottled(answer.partition()) ? bytes : 0;
            moved += bytes > 0 && isMoving(answer.partition()) ? bytes : 0;
        }
        mending.take(mended, nowMs);
        throttle.passed(throttled, nowMs);
        moving.take(moved, nowMs);
    }

    /** Whether a reassignment adds the partition here, and it is not in sync yet. False while moves have no limit. */
    boolean isMoving(PartitionKey partition) {
        return moving.isLimited()
                && image.topic(partition.topicId())
                        .filter(topic ->
                                partition.partition() < topic.partitions().size())
                        .map(topic -> topic.partitions().get(partition.partition()))
                        .filter(it -> it.addingReplicas().contains(nodeId)
                                && !it.isr().contains(nodeId))
                        .isPresent();
    }

    private boolean isThrottled(PartitionKey partition) {
        return throttle.isLimited()
                && image.topic(partition.topicId())
                        .filter(topic -> throttle.concerns(topic, partition.partition(), nodeId))
                        .isPresent();
    }
}
