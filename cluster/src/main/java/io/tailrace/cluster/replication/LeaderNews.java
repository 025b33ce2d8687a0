// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.replication;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicDifference;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.List;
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
     * for one, or lost one while staying alive. Also returns the leaders that may now need a late replica here to sync.
     */
    public Set<Integer> since(ClusterImage newest) {
        Set<Integer> leaders = new TreeSet<>();
        List<TopicDifference> topics = newest.topicsSince(seen);
        topics.forEach(topic -> topic.forEachPartition((index, before, now) -> {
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
        topics.forEach(topic -> addLeadersOfLate(topic, leaders));
        seen = newest;
        return leaders;
    }

    /** The leader learns of a sync only from the next fetch, so the waiting fetch has to end. */
    private void addLeadersOfLate(TopicDifference topic, Set<Integer> leaders) {
        TopicDifference.PartitionVisitor add = (index, before, now) -> {
            if (now != null && now.late().contains(nodeId) && copiedFrom(now) != PartitionImage.NO_LEADER) {
                leaders.add(now.leader());
            }
        };
        TopicImage before = topic.before();
        TopicImage now = topic.now();
        if (before != null && now != null && !before.configs().equals(now.configs())) {
            now.partitions().forEach(partition -> add.accept(partition.index(), null, partition));
        } else {
            topic.forEachPartition(add);
        }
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
