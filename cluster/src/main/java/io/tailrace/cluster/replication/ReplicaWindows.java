// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ReplicaWindow}s of one shard: one for the local disk, and one for each follower. A partition accepts new
 * records while the windows of all its in-sync replicas have room. A partition is identified by its
 * {@link LeaderReplica}.
 *
 * <p>A follower that is out of sync could never catch up with producers that run at the limit of the other replicas. So
 * it also blocks appends to its partitions, but only for twice the target delay after another window was full. It thus
 * never slows a cluster that has spare capacity, and takes at most about half the throughput of a saturated one.
 */
public final class ReplicaWindows {

    /** {@code replica.lag.time.max.ms} divided by this is the target delay: 500 ms by default. */
    private static final int TARGETS_PER_MAX_LAG = 20;

    private final ReplicaWindow local;
    private final Map<Integer, ReplicaWindow> byNode = new HashMap<>();
    private final long maxLagMs;
    private final long targetDelayMs;
    private long saturatedUntilMs = Long.MIN_VALUE;

    /** @param maxLagMs {@code replica.lag.time.max.ms} */
    public ReplicaWindows(int nodeId, long maxLagMs) {
        this.maxLagMs = maxLagMs;
        this.targetDelayMs = Math.max(1, maxLagMs / TARGETS_PER_MAX_LAG);
        this.local = of(nodeId);
    }

    private ReplicaWindow of(int nodeId) {
        ReplicaWindow window = byNode.get(nodeId);
        if (window == null) {
            window = new ReplicaWindow(nodeId, targetDelayMs);
            byNode.put(nodeId, window);
        }
        return window;
    }

    public boolean isLocal(ReplicaWindow window) {
        return window.nodeId() == local.nodeId();
    }

    public void appended(LeaderReplica<?> partition, long baseOffset, long endOffset, int bytes, long nowMs) {
        for (int node : partition.replicas()) {
            if (partition.isInSync(node)) {
                of(node).appended(partition, baseOffset, endOffset, bytes, nowMs);
            } else {
                of(node).missed(bytes);
            }
        }
    }

    /**
     * Releases the bytes that {@code event} confirms or invalidates. Call this after the partition has handled the
     * event.
     */
    public void onEvent(LeaderReplica<?> partition, LeaderEvent<?> event, long nowMs) {
        switch (event) {
            case LeaderEvent.Synced<?> it -> local.confirmed(partition, it.durableEndOffset(), nowMs);
            case LeaderEvent.FollowerFetched<?> it -> of(it.nodeId()).confirmed(partition, it.syncedOffset(), nowMs);
            case LeaderEvent.ReplicasChanged<?> it ->
                byNode.values().stream()
                        .filter(window -> !partition.isInSync(window.nodeId()))
                        .forEach(window -> window.forget(partition));
            case LeaderEvent.Elected<?> it -> forget(partition);
            case LeaderEvent.Resigned<?> it -> forget(partition);
            case LeaderEvent.WriteFailed<?> it -> forget(partition);
            case LeaderEvent.Realigned<?> it -> forget(partition);
            default -> {}
        }
    }

    private void forget(LeaderReplica<?> partition) {
        byNode.values().forEach(window -> window.forget(partition));
    }

    /** A follower was sent records. */
    public void sent(LeaderReplica<?> partition, int followerId, int bytes, long nowMs) {
        if (!partition.isInSync(followerId)) {
            of(followerId).caughtUp(bytes, nowMs);
        }
    }

    /**
     * A follower waits for records, and there are none in the partitions that it asks for. Any bytes in flight belong to
     * partitions that it cannot copy, and these must not stall the others.
     */
    public void idle(int followerId) {
        of(followerId).clear();
    }

    /**
     * Returns the window that keeps new records out of a partition, or null if there is room.
     *
     * @param maxUsage the share of each limit that the request may use
     */
    public @Nullable ReplicaWindow blocker(LeaderReplica<?> partition, double maxUsage, long nowMs) {
        if (!partition.isLeading()) {
            return null;
        }
        ReplicaWindow fullest = local;
        ReplicaWindow behind = null;
        for (int node : partition.replicas()) {
            ReplicaWindow window = of(node);
            if (!isLocal(window) && window.silenceMs(nowMs) > maxLagMs) {
                window.clear(); // a dead follower stays in the ISR while there is no controller
            }
            if (partition.isInSync(node)) {
                fullest = window.usage() > fullest.usage() ? window : fullest;
            } else if (nowMs < saturatedUntilMs && window.isLosingGround(nowMs - maxLagMs)) {
                behind = window;
            }
        }
        if (fullest.usage() >= 1) {
            saturatedUntilMs = nowMs + 2 * targetDelayMs;
        }
        return fullest.usage() >= maxUsage ? fullest : behind;
    }
}
