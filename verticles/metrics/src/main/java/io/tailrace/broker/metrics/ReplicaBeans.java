// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.tailrace.broker.metrics.MetricBeans.Attributes;
import io.tailrace.cluster.metadata.BrokerImage;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicDifference;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Kafka's metrics that follow from the metadata. Gauges read the newest image when they are asked, so they stay true while a
 * shard hangs. Thread-safe.
 *
 * <p>Only a partition's leader counts it, and only the active controller counts the cluster. Sums over all nodes are
 * therefore correct.
 */
final class ReplicaBeans {

    private static final String REPLICAS = "kafka.server:type=ReplicaManager,name=";
    private static final String CONTROLLER = "kafka.controller:type=KafkaController,name=";

    // Values of Kafka's BrokerState.
    private static final int RECOVERY = 2;
    private static final int RUNNING = 3;
    private static final int PENDING_CONTROLLED_SHUTDOWN = 6;

    private final int nodeId;
    private final Supplier<ClusterImage> images;
    private final Supplier<MinInSyncRule> minInSync;
    private final MovingRate shrinks = new MovingRate("shrinks");
    private final MovingRate expands = new MovingRate("expands");
    private final MovingRate uncleanElections = new MovingRate("elections");
    private ClusterImage seen;

    ReplicaBeans(int nodeId, Supplier<ClusterImage> images, Supplier<MinInSyncRule> minInSync) {
        this.nodeId = nodeId;
        this.images = images;
        this.minInSync = minInSync;
        this.seen = images.get();
    }

    /** Returns the beans of the node, by object name. */
    Map<String, Attributes> beans() {
        Map<String, Attributes> beans = new HashMap<>();
        beans.put(
                REPLICAS + "PartitionCount", count((topic, it) -> it.replicas().contains(nodeId)));
        beans.put(REPLICAS + "LeaderCount", count((topic, it) -> leads(it)));
        beans.put(REPLICAS + "UnderReplicatedPartitions", count((topic, it) -> isUnderReplicated(it)));
        beans.put(REPLICAS + "UnderMinIsrPartitionCount", countBySpareReplicas(spare -> spare < 0));
        beans.put(REPLICAS + "AtMinIsrPartitionCount", countBySpareReplicas(spare -> spare == 0));
        beans.put(
                REPLICAS + "ReassigningPartitions",
                count((topic, it) -> leads(it)
                        && !(it.addingReplicas().isEmpty()
                                && it.removingReplicas().isEmpty())));
        beans.put(REPLICAS + "IsrShrinksPerSec", shrinks);
        beans.put(REPLICAS + "IsrExpandsPerSec", expands);
        beans.put(CONTROLLER + "ActiveControllerCount", ofController(image -> 1));
        beans.put(CONTROLLER + "GlobalTopicCount", ofController(image -> image.topics()
                .size()));
        beans.put(CONTROLLER + "GlobalPartitionCount", ofController(image -> count(image, (topic, it) -> true)));
        beans.put(
                CONTROLLER + "OfflinePartitionsCount",
                ofController(image -> count(image, (topic, it) -> it.leader() == PartitionImage.NO_LEADER)));
        beans.put(
                CONTROLLER + "PreferredReplicaImbalanceCount",
                ofController(image -> count(image, (topic, it) -> it.replicas().indexOf(it.leader()) != 0)));
        beans.put(CONTROLLER + "ActiveBrokerCount", ofController(image -> brokers(image, false)));
        beans.put(CONTROLLER + "FencedBrokerCount", ofController(image -> brokers(image, true)));
        beans.put("kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec", uncleanElections);
        beans.put("kafka.server:type=KafkaServer,name=BrokerState", () -> Map.of("Value", state()));
        beans.put(
                "kafka.server:type=KafkaServer,name=ClusterId",
                () -> Map.of("Value", images.get().clusterId()));
        return beans;
    }

    /** Returns the values of {@code kafka.cluster:type=Partition}, by name. */
    Map<String, Integer> of(TopicImage topic, PartitionImage partition) {
        boolean leads = leads(partition);
        int spare = minInSync.get().spareReplicas(topic, partition);
        return Map.of(
                "UnderReplicated", isUnderReplicated(partition) ? 1 : 0,
                "UnderMinIsr", leads && spare < 0 ? 1 : 0,
                "AtMinIsr", leads && spare == 0 ? 1 : 0,
                "InSyncReplicasCount", leads ? partition.isr().size() : 0,
                "ReplicasCount", leads ? partition.replicas().size() : 0);
    }

    /** Counts the ISR changes and unclean elections since the previous image. */
    synchronized void onImage(ClusterImage image) {
        for (TopicDifference topic : image.topicsSince(seen)) {
            TopicImage before = topic.before();
            TopicImage now = topic.now();
            if (before != null && now != null && before.id().equals(now.id())) {
                for (PartitionImage old : before.partitions()) {
                    countChange(old, now.partitions().get(old.index()), image.controllerId() == nodeId);
                }
            }
        }
        seen = image;
    }

    private void countChange(PartitionImage before, PartitionImage now, boolean isController) {
        if (before.partitionEpoch() == now.partitionEpoch()) {
            return;
        }
        if (leads(now)) {
            shrinks.add(now.isr().containsAll(before.isr()) ? 0 : 1);
            expands.add(before.isr().containsAll(now.isr()) ? 0 : 1);
        }
        if (isController && isUncleanElection(before, now)) {
            uncleanElections.add(1);
        }
    }

    private static boolean isUncleanElection(PartitionImage before, PartitionImage now) {
        int leader = now.leader();
        // The leader may have joined the ISR in a change that this node skipped, or at the end of a reassignment.
        boolean mayHaveCaughtUp = now.partitionEpoch() > before.partitionEpoch() + 1
                || before.addingReplicas().contains(leader);
        return leader != PartitionImage.NO_LEADER
                && !mayHaveCaughtUp
                && !before.isr().contains(leader)
                && !before.elr().contains(leader);
    }

    void tick(double seconds) {
        List.of(shrinks, expands, uncleanElections).forEach(rate -> rate.tick(seconds));
    }

    private boolean leads(PartitionImage partition) {
        return partition.leader() == nodeId;
    }

    /** As in Kafka, replicas that a reassignment adds do not count. */
    private boolean isUnderReplicated(PartitionImage partition) {
        return leads(partition)
                && partition.isr().size()
                        < partition.replicas().size()
                                - partition.addingReplicas().size();
    }

    /** Counts the partitions that this node leads, by their number of in-sync replicas beyond the minimum. */
    private Attributes countBySpareReplicas(IntPredicate matches) {
        return () -> {
            MinInSyncRule rule = minInSync.get();
            return Map.of(
                    "Value",
                    count(images.get(), (topic, it) -> leads(it) && matches.test(rule.spareReplicas(topic, it))));
        };
    }

    private int state() {
        BrokerImage node = images.get().brokers().get(nodeId);
        if (node != null && node.leaving()) {
            return PENDING_CONTROLLED_SHUTDOWN;
        }
        return node == null || node.fenced() ? RECOVERY : RUNNING;
    }

    private Attributes count(BiPredicate<TopicImage, PartitionImage> matches) {
        return () -> Map.of("Value", count(images.get(), matches));
    }

    private Attributes ofController(ToIntFunction<ClusterImage> value) {
        return () -> {
            ClusterImage image = images.get();
            return Map.of("Value", image.controllerId() == nodeId ? value.applyAsInt(image) : 0);
        };
    }

    private static int count(ClusterImage image, BiPredicate<TopicImage, PartitionImage> matches) {
        int count = 0;
        for (TopicImage topic : image.topics().values()) {
            for (PartitionImage partition : topic.partitions()) {
                count += matches.test(topic, partition) ? 1 : 0;
            }
        }
        return count;
    }

    private static int brokers(ClusterImage image, boolean fenced) {
        return (int) image.brokers().values().stream()
                .filter(node -> node.fenced() == fenced)
                .count();
    }
}
