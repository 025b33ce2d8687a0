// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ConfigPolicy;
import io.tailrace.cluster.metadata.MetadataRecord.PartitionChanged;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.apache.kafka.common.TopicPartition;

/** What becomes of partitions when a node comes or goes, and when leadership is put in order. */
public final class NodeMoves {

    /** So many partitions are put in order at once, as with Kafka: the rest in the next round. */
    static final int REBALANCED_AT_ONCE = 1_000;

    private final TopicRules topicRules;
    private final ReplicaIndex index;

    NodeMoves(TopicRules topicRules, ReplicaIndex index) {
        this.topicRules = topicRules;
        this.index = index;
    }

    /** What was drafted is void. */
    void reset() {
        index.clear();
    }

    /** Called now and then, so that all is at hand when a node goes. */
    void keepUp(ClusterImage image) {
        if (image.brokers().size() > 1) {
            index.follow(image);
        }
    }

    /** Partitions that would have too few replicas in sync without the node, and have others that may come back into sync; at most so many. */
    public List<TopicPartition> needing(int node, ClusterImage image, int most) {
        return needing(node, index.on(node, image), topicRules, image, most);
    }

    /** The same for a node that is not the controller, and has no index. */
    public static List<TopicPartition> needing(int node, ClusterImage image, ConfigPolicy policy, int max) {
        return needing(node, image.topics().values(), new TopicRules(policy), image, max);
    }

    private static List<TopicPartition> needing(
            int node, Collection<TopicImage> topics, TopicRules topicRules, ClusterImage image, int most) {
        List<TopicPartition> needing = new ArrayList<>();
        for (TopicImage topic : topics) {
            int minInSync = topicRules.of(topic, image).minInSync();
            for (PartitionImage it : topic.partitions()) {
                if (it.isr().contains(node)
                        && it.isr().size() <= it.leastInSync(minInSync)
                        && it.isr().size()
                                < it.replicas().size() - it.addingReplicas().size()) {
                    needing.add(new TopicPartition(topic.name(), it.index()));
                    if (needing.size() == most) {
                        return needing;
                    }
                }
            }
        }
        return needing;
    }

    /** @param crashed whether the node's disks may lack what it had confirmed */
    void departed(int node, boolean crashed, Draft draft) {
        change(
                index.on(node, draft.image()),
                draft,
                (partition, rules) -> Leadership.without(partition, node, crashed, rules));
    }

    /** A node is active again, so it can lead its partitions that have no leader. */
    void arrived(int node, Draft draft) {
        change(index.on(node, draft.image()), draft, Leadership::with);
    }

    /**
     * The rules of trust have changed: an ELR that the ISR is now large enough without must go, before anything is committed without it.
     *
     * @param topics the topics that these rules apply to
     */
    void rulesChanged(Collection<TopicImage> topics, Draft draft) {
        change(
                topics,
                draft,
                (partition, rules) ->
                        partition.elr().isEmpty() ? Optional.empty() : Leadership.reconsidered(partition, rules));
    }

    /** Preferred replicas lead again, as far as they can. */
    public void rebalance(Draft draft) {
        change(
                index.misled(draft.image()),
                draft,
                REBALANCED_AT_ONCE,
                (partition, rules) -> switch (partition.leader()) {
                    case PartitionImage.NO_LEADER -> Leadership.with(partition, rules);
                    default ->
                        partition.leader() == partition.replicas().get(0)
                                ? Optional.empty()
                                : Leadership.preferred(partition, rules);
                });
    }

    private void change(
            Collection<TopicImage> topics,
            Draft draft,
            BiFunction<PartitionImage, Leadership.Rules, Optional<PartitionImage>> change) {
        change(topics, draft, Integer.MAX_VALUE, change);
    }

    private void change(
            Collection<TopicImage> topics,
            Draft draft,
            int most,
            BiFunction<PartitionImage, Leadership.Rules, Optional<PartitionImage>> change) {
        ClusterImage image = draft.image();
        List<PartitionChanged> changes = new ArrayList<>();
        for (TopicImage topic : topics) {
            Leadership.Rules rules = topicRules.of(topic, image);
            for (PartitionImage partition : topic.partitions()) {
                if (changes.size() < most) {
                    change.apply(partition, rules)
                            .ifPresent(changed -> changes.add(new PartitionChanged(topic.id(), changed)));
                }
            }
        }
        draft.emitEach(changes);
    }
}
