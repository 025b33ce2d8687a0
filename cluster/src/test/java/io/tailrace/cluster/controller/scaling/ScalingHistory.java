// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.controller.ControllerHarness;
import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.TopicImage;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** One random history of nodes that join, leave, die and return; repeated by its seed. In every fourth, the disks are small. */
final class ScalingHistory {

    private static final int STEPS = 25;
    private static final int NODES_MOST = 9;
    private static final long PARTITION_BYTES = 1_000_000;

    private final int seed;
    private final Random random;
    private final ScaledCluster cluster = new ScaledCluster();
    private final boolean hasSmallDisks;
    private int nodes = 1;
    private int topics;

    ScalingHistory(int seed) {
        this.seed = seed;
        this.random = new Random(seed);
        this.hasSmallDisks = seed % 4 == 3;
        int racks = random.nextInt(5);
        cluster.rack = node -> racks == 0 ? Optional.empty() : Optional.of("rack " + node % racks);
    }

    void run() {
        if (hasSmallDisks) {
            fillDisks();
        }
        for (int step = 0; step < STEPS; step++) {
            change();
            for (int ticks = random.nextInt(6); ticks > 0; ticks--) {
                cluster.tick();
                if (random.nextBoolean()) {
                    cluster.catchUp();
                }
                assertDisksBelowLimit();
            }
        }
        cluster.silent.clear();
        cluster.settle();
        cluster.copies.clear();
        cluster.settle();
        assertThat(cluster.copies)
                .as("seed %d: replicas copied without a reason", seed)
                .isEmpty();
        cluster.join(nodes + 1);
        cluster.settle();
        assertThat(cluster.copies)
                .as("seed %d: replicas that moved away and back", seed)
                .doesNotHaveDuplicates();
        assertDisksBelowLimit();
        if (!hasSmallDisks) {
            assertAllPlaced();
        }
    }

    /** Three nodes have all 24 partitions; the disks of later nodes take 1 to 25. No topic is created afterwards. */
    private void fillDisks() {
        for (int node = 1; node <= NODES_MOST + 1; node++) {
            cluster.disks.put(node, (node <= 3 ? 30 : 2 + random.nextInt(29)) * PARTITION_BYTES);
        }
        nodes = 3;
        cluster.join(2, 3);
        cluster.partitionBytes = PARTITION_BYTES;
        cluster.harness.created("a", 17, 3);
        cluster.harness.created("b", 7, 3);
        cluster.settle();
    }

    private void assertDisksBelowLimit() {
        cluster.disks.forEach((node, bytes) -> assertThat(cluster.usedBytes(node))
                .as("seed %d: bytes on node %d", seed, node)
                .isLessThanOrEqualTo(bytes * 85 / 100));
    }

    private void assertAllPlaced() {
        ClusterImage image = cluster.harness.published();
        long staying = image.brokers().keySet().stream()
                .filter(it -> ScalingNodes.isStaying(it, image))
                .count();
        for (TopicImage topic : image.topics().values()) {
            int factor = Integer.parseInt(topic.name().substring(topic.name().indexOf('-') + 1));
            assertThat(topic.partitions())
                    .as("seed %d, topic %s", seed, topic.name())
                    .allSatisfy(partition -> {
                        assertThat(partition.replicas()).hasSize((int) Math.min(factor, staying));
                        assertThat(partition.isr()).containsExactlyInAnyOrderElementsOf(partition.replicas());
                        assertThat(partition.replicas()).allMatch(it -> ScalingNodes.isStaying(it, image));
                    });
        }
    }

    private void change() {
        int node = 2 + random.nextInt(Math.max(1, nodes - 1));
        switch (random.nextInt(9)) {
            case 0, 1 -> {
                if (nodes < NODES_MOST) {
                    nodes++;
                    cluster.join(nodes);
                }
            }
            case 2 -> {
                if (nodes > 1) {
                    cluster.leave(node);
                }
            }
            case 3 -> {
                if (nodes > 1) {
                    cluster.scaling(Integer.toString(node), "");
                }
            }
            case 4 -> cluster.silent.add(node);
            case 5 -> cluster.silent.clear();
            case 6 -> cluster.changeController();
            case 7 -> cluster.joinStateless(1_000 + random.nextInt(3));
            default -> {
                if (hasSmallDisks) {
                    return;
                }
                int factor = 1 + random.nextInt(Math.min(3, nodes));
                topics++;
                cluster.harness.ask(ControllerHarness.create(
                        ControllerHarness.topic(topics + "-" + factor, 1 + random.nextInt(12), factor)));
            }
        }
        if (random.nextInt(6) == 0) {
            cluster.pass(List.of(10_000L, 2 * ScaledCluster.REPLACEMENT_MS).get(random.nextInt(2)));
        }
    }
}
