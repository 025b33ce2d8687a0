// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.health;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.PartitionImage;
import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.cluster.metadata.TopicKey;
import io.tailrace.protocol.health.ClusterHealth;
import io.tailrace.protocol.health.Problem;
import io.tailrace.protocol.health.ProblemCode;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Counts the partitions of one image whose replicas are in trouble. The time is proportional to all partitions. */
public final class ReplicaCounts {

    private final Tally offline = new Tally();
    private final Tally underMinIsr = new Tally();
    private final Tally underReplicated = new Tally();

    /** The partitions with one kind of trouble, their topics, and the nodes that are out of sync in them. */
    public static final class Tally {

        private final NameSample topics = new NameSample();
        private final SortedSet<Integer> nodes = new TreeSet<>();
        private long partitions;

        private void add(TopicImage topic, PartitionImage partition) {
            partitions++;
            topics.add(topic.name());
            for (int node : partition.replicas()) {
                if (!partition.isr().contains(node)
                        && !partition.addingReplicas().contains(node)) {
                    nodes.add(node);
                }
            }
        }

        public long partitions() {
            return partitions;
        }

        Stream<Problem> problem(ProblemCode code, String trouble) {
            String message =
                    NameSample.count(partitions, "partition") + " of " + topics + (partitions == 1 ? " has " : " have ")
                            + trouble + (nodes.isEmpty() ? "" : "; out of sync: " + ClusterHealth.names(nodes));
            return partitions == 0 ? Stream.empty() : Stream.of(code.inCluster(message));
        }
    }

    /** @param minInSync the {@code min.insync.replicas} of topics that do not set it */
    public ReplicaCounts(ClusterImage image, int minInSync) {
        for (TopicImage topic : image.topics().values()) {
            int min = TopicKey.MIN_IN_SYNC.of(topic.configs(), minInSync);
            for (PartitionImage partition : topic.partitions()) {
                if (partition.leader() == PartitionImage.NO_LEADER) {
                    offline.add(topic, partition);
                }
                if (partition.isr().size() < partition.effectiveMinIsr(min)) {
                    underMinIsr.add(topic, partition);
                }
                if (partition.isUnderReplicated()) {
                    underReplicated.add(topic, partition);
                }
            }
        }
    }

    public Tally offline() {
        return offline;
    }

    public Tally underMinIsr() {
        return underMinIsr;
    }

    public Tally underReplicated() {
        return underReplicated;
    }

    List<Problem> problems() {
        return Stream.of(
                        offline.problem(ProblemCode.PARTITIONS_OFFLINE, "no leader"),
                        underMinIsr.problem(
                                ProblemCode.UNDER_MIN_ISR,
                                "fewer in-sync replicas than " + TopicKey.MIN_IN_SYNC.name()),
                        underReplicated.problem(ProblemCode.UNDER_REPLICATED, "replicas that are not in sync"))
                .flatMap(it -> it)
                .toList();
    }
}
