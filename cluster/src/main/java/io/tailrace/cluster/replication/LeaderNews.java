// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Finds the leaders that a follower must fetch from again after a change of metadata. It looks only at the changes. */
public final class LeaderNews {

    private final int nodeId;
    private ClusterImage seen = ClusterImage.empty("");

    public LeaderNews(int nodeId) {
        this.nodeId = nodeId;
    }

    /**
     * Returns the nodes that, since the last call, have gained a partition that this node follows, started a new epoch
     * for one, or lost one while staying alive.
     */
    public Set<Integer> since(ClusterImage newest) {
        Set<Integer> leaders = new TreeSet<>();
        newest.topicsSince(seen)
                .forEach(topic -> topic.forEachPartition((index, before, now) -> {
                    int old = copiedFrom(before);
                    int next = copiedFrom(now);
                    if (old != next || epoch(before) != epoch(now)) {
                        BrokerImage left = newest.brokers().get(old);
                        if (left != null && !left.fenced()) {
                            leaders.add(old);
                        }
                        if (next != PartitionImage.NO_LEADER) {
                            leaders.add(next);
                        }
                    }
                }));
        seen = newest;
        return leaders;
    }

    /** Returns the leader that this node copies the partition from, or {@link PartitionImage#NO_LEADER}. */
    private int copiedFrom(@Nullable PartitionImage partition) {
        return partition == null
                        || partition.leader() == nodeId
                        || !partition.replicas().contains(nodeId)
                ? PartitionImage.NO_LEADER
                : partition.leader();
    }

    private static int epoch(@Nullable PartitionImage partition) {
        return partition == null ? -1 : partition.leaderEpoch();
    }
}
