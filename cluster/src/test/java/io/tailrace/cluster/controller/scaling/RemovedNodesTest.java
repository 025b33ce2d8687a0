// SPDX-License-Identifier: Apache-2.0
package io.tailrace.cluster.controller.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.tailrace.cluster.controller.ControllerHarness;
import io.tailrace.cluster.metadata.ControllerReply.Done;
import io.tailrace.cluster.metadata.ControllerRequest.AlterReassignments;
import io.tailrace.cluster.metadata.ControllerRequest.NewTopic;
import io.tailrace.cluster.metadata.ControllerRequest.Reassignment;
import io.tailrace.cluster.metadata.ControllerRequest.UnregisterBroker;
import io.tailrace.cluster.metadata.PartitionImage;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes disappear before they are empty, as after {@code kubectl scale}. */
@Tag("slow")
class RemovedNodesTest {

    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private final ScaledCluster cluster = new ScaledCluster();

    /** A partition moves from 2, 4, 5 to 1, 2, 4, and nodes 4 and 5 are gone. */
    private void strandAMove() {
        cluster.join(2, 3, 4, 5);
        cluster.harness.ask(ControllerHarness.create(new NewTopic(
                "a",
                -1,
                -1,
                new TreeMap<>(Map.of(0, List.of(2, 4, 5))),
                Map.of("min.insync.replicas", Optional.of("2")))));
        cluster.harness.ask(new AlterReassignments(
                List.of(new Reassignment(new TopicPartition("a", 0), Optional.of(List.of(1, 2, 4)))), true));
        cluster.silent.addAll(List.of(4, 5));
        cluster.pass(10_000);
        cluster.catchUp();
        assertThat(partition().replicas()).containsExactly(1, 2, 4, 5);
        assertThat(partition().isr()).containsExactlyInAnyOrder(1, 2);
    }

    private PartitionImage partition() {
        return cluster.harness.published().partition("a", 0).orElseThrow();
    }

    private void assertMoved() {
        assertThat(partition().replicas()).containsExactlyInAnyOrder(1, 2, 3);
        assertThat(partition().isr()).containsExactlyInAnyOrder(1, 2, 3);
    }

    @Test
    void aMoveIsPlannedAgainWhenItsTargetLeaves() {
        strandAMove();
        cluster.leave(4, 5);
        cluster.settle();
        assertMoved();
    }

    @Test
    void aMoveIsPlannedAgainWhenItsTargetIsLost() {
        strandAMove();
        cluster.pass(ScaledCluster.REPLACEMENT_MS);
        cluster.settle();
        assertMoved();
    }

    @Test
    void aStrandedMoveDoesNotKeepANodeFromStopping() {
        strandAMove();
        assertThat(cluster.beat(cluster.harness.broker(2), true).shouldShutDown())
                .isFalse();
        cluster.harness.nowMs += StoppingNodes.COPY_AFTER_MS;
        cluster.beat(cluster.harness.broker(2), true);
        cluster.catchUp();
        assertMoved();
        cluster.beat(cluster.harness.broker(2), true);
        assertThat(cluster.harness.broker(2).leaving()).isTrue();
    }

    @Test
    void nodesThatHaveLeftDoNotCountAsAway() {
        cluster.join(2, 3, 4, 5, 6, 7);
        cluster.harness.created("a", 14, 3);
        cluster.leave(5, 6, 7);
        cluster.settle();
        cluster.silent.addAll(List.of(4, 5, 6, 7));
        cluster.pass(2 * ScaledCluster.REPLACEMENT_MS);
        cluster.settle();
        assertThat(cluster.shares(false, 1, 2, 3)).containsExactly(List.of(14, 14, 14));
    }

    @Test
    void aScriptMayUnregisterAnEmptiedNodeThatTheControllerHasUnregistered() {
        cluster.join(2, 3);
        cluster.leave(3);
        assertThat(unregister(3)).isEqualTo(Errors.NONE);
        assertThat(unregister(3)).isEqualTo(Errors.NONE);
        assertThat(unregister(4)).isEqualTo(Errors.BROKER_ID_NOT_REGISTERED);
    }

    private Errors unregister(int node) {
        return ((Done) cluster.harness.ask(new UnregisterBroker(node)))
                .outcome()
                .error();
    }

    @Test
    void aPartitionCostsTheSameToMoveInATopicOfEightTimesTheSize() {
        assertThat(bytesPerPartition(4_000)).isLessThan(2 * bytesPerPartition(500));
    }

    /** Allocations stand for work. Ticks are left out: their number follows the time, not the topic. */
    private static long bytesPerPartition(int partitions) {
        ScaledCluster cluster = new ScaledCluster();
        cluster.join(2, 3);
        cluster.harness.created("a", partitions, 3);
        cluster.settle();
        long before = THREADS.getCurrentThreadAllocatedBytes();
        cluster.join(4, 5);
        moveAll(cluster);
        cluster.assertEven(1, 2, 3, 4, 5);
        cluster.leave(4, 5);
        moveAll(cluster);
        cluster.assertEven(1, 2, 3);
        return (THREADS.getCurrentThreadAllocatedBytes() - before) / partitions;
    }

    private static void moveAll(ScaledCluster cluster) {
        cluster.tick();
        while (cluster.catchUp()) {
            continue;
        }
        cluster.settle();
    }
}
