// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.partitions;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigTarget;
import io.tailrace.cluster.replication.TokenBucket;

/**
 * Limits the total rate at which the shards copy logs between directories, as set by {@code
 * kafka-reassign-partitions.sh --replica-alter-log-dirs-throttle}. Thread-safe.
 */
public final class LogDirMoveThrottle {

    private static final String RATE = "replica.alter.log.dirs.io.max.bytes.per.second";

    private static final long PIECE_BYTES = 16 << 20;

    private final int nodeId;
    private TokenBucket bucket = new TokenBucket();
    private long pieceBytes = PIECE_BYTES;

    public LogDirMoveThrottle(int nodeId) {
        this.nodeId = nodeId;
    }

    /**
     * Returns the time at which the throttle allows the next chunk of a log to be copied to another directory. Returns
     * {@code nowMs} if it may be copied now.
     */
    synchronized long openAtMs(ClusterImage image, long nowMs) {
        String own = image.configs(ConfigTarget.broker(nodeId)).get(RATE);
        String rate =
                own != null ? own : image.configs(ConfigTarget.brokerDefaults()).get(RATE);
        if (rate != null) {
            long bytesPerSecond = Math.max(1, Long.parseLong(rate.trim()));
            bucket.rate(bytesPerSecond, nowMs);
            pieceBytes = Math.min(PIECE_BYTES, bytesPerSecond);
        } else if (bucket.isLimited()) {
            bucket = new TokenBucket();
            pieceBytes = PIECE_BYTES;
        }
        return bucket.openAtMs(nowMs);
    }

    /**
     * Returns the size of the chunks in which logs are copied between directories. With a throttle, it is at most the
     * bytes of one second.
     */
    synchronized long pieceBytes() {
        return pieceBytes;
    }

    synchronized void took(long bytes, long nowMs) {
        bucket.take(bytes, nowMs);
    }
}
