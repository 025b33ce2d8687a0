// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.tailrace.cluster.controller.ControllerEvent.Ticked;
import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * One node joins a large cluster. {@code bin/test LargeClusterTest -Dtailrace.nodes=300 -Dtailrace.partitions=1000000 -Dtest.jvm.args=-Xmx6g} runs
 * the size that the controller is made for, and prints the cost.
 */
class LargeClusterTest {

    private static final int NODES = Integer.getInteger("tailrace.nodes", 30);
    private static final int PARTITIONS = Integer.getInteger("tailrace.partitions", 5_000);
    private static final int PER_TOPIC = Integer.getInteger("tailrace.partitions.per.topic", 50);
    private static final int REPLICAS = 3;

    /** The first move of a JVM also loads and compiles the code, so large runs begin with a smaller cluster. */
    private static final int WARM_UP_PARTITIONS = 50_000;

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @Test
    void oneNodeMoreReceivesItsShareAndNothingElseMoves() {
        if (PARTITIONS > WARM_UP_PARTITIONS) {
            addNode(WARM_UP_PARTITIONS);
        }
        addNode(PARTITIONS);
    }

    private static void addNode(int partitions) {
        ScaledCluster cluster = cluster(partitions);
        int share = partitions * REPLICAS / (NODES + 1);
        long heap = usedHeap();
        cluster.harness.cpuNs = 0;
        cluster.harness.longestNs = 0;
        cluster.join(NODES + 1);
        cluster.settle();
        cluster.harness.log.clear();
        cluster.harness.effects.clear();
        cluster.harness.replies.clear();
        System.out.printf(
                Locale.ROOT,
                "scaling: %d partitions on %d nodes, one node more: %d copies (least %d), %d ms of CPU, longest step"
                        + " %.1f ms, %d MB more heap%n",
                partitions,
                NODES,
                cluster.copies.size(),
                share,
                cluster.harness.cpuNs / 1_000_000,
                cluster.harness.longestNs / 1e6,
                (usedHeap() - heap) >> 20);
        assertThat(cluster.copies.size()).isBetween(share, (int) (1.05 * share));
    }

    @Test
    void aTickOfABalancedClusterCostsTheSameAsWithFewPartitions() {
        assertThat(perTick(cluster(PARTITIONS))).isLessThanOrEqualTo(2 * perTick(cluster(PARTITIONS / 5)));
    }

    private static ScaledCluster cluster(int partitions) {
        ScaledCluster cluster = new ScaledCluster();
        cluster.join(IntStream.rangeClosed(2, NODES).toArray());
        for (int topic = 0; topic < partitions / PER_TOPIC; topic++) {
            cluster.harness.created("t" + topic, PER_TOPIC, REPLICAS);
        }
        cluster.settle();
        assertThat(cluster.copies).isEmpty();
        return cluster;
    }

    private static long perTick(ScaledCluster cluster) {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 20; i++) {
            long before = THREADS.getCurrentThreadAllocatedBytes();
            cluster.harness.step(new Ticked());
            least = Math.min(least, THREADS.getCurrentThreadAllocatedBytes() - before);
        }
        return least;
    }

    private static long usedHeap() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
