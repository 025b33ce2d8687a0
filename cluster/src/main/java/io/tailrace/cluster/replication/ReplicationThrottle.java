// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.config.ThrottledReplicas;
import io.tailrace.cluster.config.TopicConfigs;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * One side of a node's replication throttle (KIP-73), as {@code kafka-reassign-partitions.sh --throttle} sets it: a
 * rate for the node, and a list of throttled replicas for each topic.
 *
 * <p>Only out-of-sync replicas are throttled, because throttling an in-sync replica would push it out of the ISR. Kafka
 * also lets in-sync replicas pass, but counts their bytes. Here they are not counted, so the moving replicas get the
 * whole rate.
 *
 * <p>Not thread-safe.
 */
public final class ReplicationThrottle {

    /** The side of replication that is throttled. */
    public enum Side {
        /** The bytes that this node sends as a leader. */
        LEADER("leader.replication.throttled.rate", TopicConfigs.LEADER_THROTTLED_REPLICAS_CONFIG),
        /** The bytes that this node fetches as a follower. */
        FOLLOWER("follower.replication.throttled.rate", TopicConfigs.FOLLOWER_THROTTLED_REPLICAS_CONFIG);

        private final String rateKey;
        private final String replicasKey;

        Side(String rateKey, String replicasKey) {
            this.rateKey = rateKey;
            this.replicasKey = replicasKey;
        }
    }

    private final Side side;
    private final int nodeId;
    private final Map<Uuid, ThrottledReplicas> lists = new HashMap<>();
    private TokenBucket bucket = new TokenBucket();
    private @Nullable ClusterImage seen;
    private long rate = TokenBucket.UNLIMITED;

    public ReplicationThrottle(Side side, int nodeId) {
        this.side = side;
        this.nodeId = nodeId;
    }

    /** Reads the rate and the replica lists from an image. Does nothing if the image is unchanged. */
    @SuppressWarnings("ReferenceEquality") // images are immutable
    public void follow(ClusterImage image, long nowMs) {
        if (image == seen) {
            return;
        }
        seen = image;
        lists.clear();
        long now = rate(image);
        if (now == TokenBucket.UNLIMITED) {
            bucket = new TokenBucket();
        } else if (now != rate) {
            bucket.rate(now, nowMs);
        }
        rate = now;
    }

    /** Returns this node's rate, or else the cluster-wide default. */
    private long rate(ClusterImage image) {
        String own = image.configs(ConfigTarget.broker(nodeId)).get(side.rateKey);
        String set =
                own != null ? own : image.configs(ConfigTarget.brokerDefaults()).get(side.rateKey);
        return set == null ? TokenBucket.UNLIMITED : Math.max(1, Long.parseLong(set.trim()));
    }

    /** Returns true if a rate is set. Otherwise callers can skip all other checks. */
    public boolean isLimited() {
        return bucket.isLimited();
    }

    /** Returns true if replication of this partition to {@code followerId} is throttled. */
    public boolean concerns(TopicImage topic, int partition, int followerId) {
        if (!bucket.isLimited()
                || partition < 0
                || partition >= topic.partitions().size()) {
            return false;
        }
        PartitionImage image = topic.partitions().get(partition);
        return !image.isr().contains(followerId)
                && lists.computeIfAbsent(
                                topic.id(),
                                id -> ThrottledReplicas.of(topic.configs().get(side.replicasKey), nodeId))
                        .contains(partition);
    }

    /** Returns the time at which more bytes may be sent; {@code nowMs} if they may be sent now. */
    public long openAtMs(long nowMs) {
        return bucket.openAtMs(nowMs);
    }

    /** Records bytes that were copied for a {@linkplain #concerns throttled} replica. */
    public void passed(long bytes, long nowMs) {
        bucket.take(bytes, nowMs);
    }
}
