// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.Demotion;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionChanged;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Completes the planned changes of leader: stops, preferred elections, reassignments and demotions.
 *
 * <p>Such a change first only marks the partition ({@link Leadership#planned}). The leader resigns when every in-sync
 * replica has its whole log, so any of them may succeed it. The mark therefore names neither a successor nor a reason.
 * Both follow from the metadata at the end, and a new controller needs no other state.
 *
 * <p>A leader that does not resign in time is replaced all the same, as after a failure, if it stops, is demoted or is
 * removed. A preferred election is cancelled instead, because the successor may be the follower that is stuck.
 */
final class Handovers {

    /** Longer than a leader takes by default to remove a stuck follower from the ISR. */
    static final long TIMEOUT_MS = 20_000;

    /** Shorter than the time for which a stopping node waits for its permission. */
    static final long STOP_TIMEOUT_MS = 5_000;

    /** A handover. The epoch tells it from the next leader's. */
    private record Key(TopicPartition partition, int leaderEpoch) {}

    private final ElectionConfig electionConfig;
    private final ReplicaIndex index;

    /** The time at which {@link #expire} first saw each running handover. */
    private Map<Key, Long> sinceMs = new HashMap<>();

    Handovers(ElectionConfig electionConfig, ReplicaIndex index) {
        this.electionConfig = electionConfig;
        this.index = index;
    }

    /** Called when this node becomes the controller. */
    void begin() {
        sinceMs.clear();
    }

    /** Returns true while the node has yet to resign from a partition. */
    boolean awaits(int node, ClusterImage image) {
        return index.handingOver(image).stream()
                .anyMatch(it -> image.partition(it.topic(), it.partition())
                                .orElseThrow()
                                .leader()
                        == node);
    }

    /** Completes the handovers that have timed out. */
    void expire(long nowMs, Draft draft) {
        ClusterImage image = draft.image();
        if (image.brokers().size() < 2) {
            return; // a single node keeps no index
        }
        Map<Key, Long> running = new HashMap<>();
        List<PartitionChanged> completed = new ArrayList<>();
        for (TopicPartition name : index.handingOver(image)) {
            TopicImage topic = image.topic(name.topic()).orElseThrow();
            PartitionImage partition = topic.partitions().get(name.partition());
            Key key = new Key(name, partition.leaderEpoch());
            long beganMs = sinceMs.getOrDefault(key, nowMs);
            if (nowMs - beganMs < (isLeaving(partition.leader(), image) ? STOP_TIMEOUT_MS : TIMEOUT_MS)) {
                running.put(key, beganMs);
            } else if (!partition.isDeparting(partition.leader(), image)) {
                completed.add(new PartitionChanged(
                        topic.id(), partition.withHandingOver(false).after(partition)));
            } else {
                completed.add(complete(topic, partition, image));
            }
        }
        sinceMs = running;
        if (!completed.isEmpty()) {
            draft.emitEach(completed);
        }
    }

    /**
     * Returns the record that ends a handover. The leader stays if the move is no longer wanted or possible. The partition
     * epoch grows even then, which lets the leader continue.
     */
    PartitionChanged complete(TopicImage topic, PartitionImage before, ClusterImage image) {
        sinceMs.remove(new Key(new TopicPartition(topic.name(), before.index()), before.leaderEpoch()));
        Leadership.Rules rules = electionConfig.of(topic, image).withoutHandover();
        PartitionImage resigned = before.withHandingOver(false);
        PartitionImage after = move(resigned, rules, image).orElse(resigned);
        return new PartitionChanged(topic.id(), after.after(before));
    }

    private static Optional<PartitionImage> move(PartitionImage partition, Leadership.Rules rules, ClusterImage image) {
        int leader = partition.leader();
        if (isLeaving(leader, image)) {
            return Leadership.without(partition, leader, false, rules);
        }
        PartitionImage reassigned = Leadership.next(partition, partition.isr(), Set.of(), rules);
        if (reassigned.leader() != leader) {
            return Optional.of(reassigned);
        }
        return Demotion.of(leader, image).isPresent()
                ? Leadership.demoted(partition, leader, rules, image)
                : Leadership.preferred(partition, rules);
    }

    private static boolean isLeaving(int node, ClusterImage image) {
        BrokerImage broker = image.brokers().get(node);
        return broker != null && broker.leaving();
    }
}
