// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.controller.TestController;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.protocol.time.SteadyClock;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A leader that has lost its lease, or whose shard was blocked. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("cluster")
class SickLeaderTest {

    private static final String TOPIC = "sick";
    private static final List<Integer> NODES = List.of(1, 2, 3);
    private static final long MAX_LAG_MS = 8_000;
    private static final long NO_TIMEOUT_MS = 3_600_000;

    private final TestController controller = new TestController();
    private final TestWire wire = new TestWire();
    private final List<TestNode> nodes = new ArrayList<>();
    private TestNode leader;
    private PartitionKey key;

    @BeforeEach
    void start(@TempDir Path directory) {
        for (int id : NODES) {
            nodes.add(new TestNode(id, directory.resolve("node-" + id), controller, MAX_LAG_MS));
            nodes.getLast().join(wire);
        }
        leader = nodes.getFirst();
        key = PartitionKey.of(controller.createTopic(TOPIC, NODES, 1), 0);
        until(() -> leader.append(key, "first", NO_TIMEOUT_MS).error() == Errors.NONE);
    }

    @AfterEach
    void stop() {
        nodes.forEach(TestNode::close);
    }

    @Test
    void sendsProducersAwayOnceItIsCutOff() {
        leader.hasLease(false);
        wire.cutOff(2);
        wire.cutOff(3);

        assertThat(TestNode.await(leader.send(key, 10)).results().getFirst().error())
                .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(leader.append(key, "all", NO_TIMEOUT_MS).error()).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    }

    @Test
    void reportsNoEndOffsetWithoutItsLease() {
        leader.hasLease(false);
        assertThat(leader.search(key, ListOffsetsRequest.LATEST_TIMESTAMP).error())
                .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(leader.search(key, ListOffsetsRequest.EARLIEST_TIMESTAMP).error())
                .isEqualTo(Errors.NONE);

        leader.hasLease(true);
        assertThat(leader.search(key, ListOffsetsRequest.LATEST_TIMESTAMP).offset())
                .isEqualTo(1);
    }

    @Test
    void blamesNoFollowerForItsOwnStall() {
        int partitionEpoch = controller.partition(TOPIC).partitionEpoch();
        wire.cutOff(2);
        wire.cutOff(3);
        TestNode.await(leader.send(key, 10));

        Promise<Void> resumed = Promise.promise();
        leader.runOnShard(key, () -> {
            long endMs = SteadyClock.nowMs() + MAX_LAG_MS + 500;
            while (SteadyClock.nowMs() < endMs) {
                LockSupport.parkNanos(10_000_000);
            }
            resumed.complete();
        });
        TestNode.await(resumed.future());
        TestNode.await(leader.send(key, 10)); // the overdue tick runs before this append
        wire.join(2);
        wire.join(3);

        assertThat(leader.append(key, "last", NO_TIMEOUT_MS).error()).isEqualTo(Errors.NONE);
        assertThat(controller.partition(TOPIC).partitionEpoch()).isEqualTo(partitionEpoch);
    }
}
