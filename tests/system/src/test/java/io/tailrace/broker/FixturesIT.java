// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.PooledByteBufAllocator;
import io.tailrace.support.Eventually;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** Plants faults in nodes. Each must fail a test that only starts a node and closes it. */
@Tag("cluster")
class FixturesIT {

    @TempDir
    Path dir;

    enum Fault {
        INVARIANT("a broken invariant"),
        ERROR("an undeclared error"),
        LEAK("a leaked buffer");

        final String verdict;

        Fault(String verdict) {
            this.verdict = verdict;
        }

        void cause(int buffers) {
            switch (this) {
                case INVARIANT -> {
                    // It breaks only if the broker's own classes check their invariants too.
                    assert !Broker.class.desiredAssertionStatus() : "planted";
                }
                case ERROR -> LoggerFactory.getLogger(Broker.class).error("planted");
                case LEAK -> {
                    for (int i = 0; i < buffers; i++) {
                        PooledByteBufAllocator.DEFAULT.directBuffer(16);
                    }
                }
            }
        }
    }

    /** A node with the fault that its first argument names. */
    static final class FaultyNode {

        public static void main(String[] args) throws InterruptedException {
            Thread.ofPlatform().start(() -> Fault.valueOf(args[0]).cause(1)).join();
            NodeProbe.main(List.of(args).subList(1, args.length).toArray(String[]::new));
        }
    }

    @ParameterizedTest
    @EnumSource
    void aFaultOfAProcessFailsItsTest(Fault fault) throws Exception {
        List<String> command = NodeJvm.checked(NodeJvm.SMALL, FaultyNode.class);
        command.add(fault.name());
        ClusterProcesses cluster = new ClusterProcesses(dir, 1);
        cluster.start(1, command, "cluster.listener", "", "controller.quorum.bootstrap.servers", "");

        assertThatThrownBy(cluster::close)
                .hasMessageContaining("node1 has " + fault.verdict)
                .satisfies(failure -> {
                    Path kept = Path.of(failure.getMessage().replaceAll("(?s).* are in ", ""));
                    assertThat(Files.readString(kept.resolve("node1.log"))).contains("Kafka");
                    assertThat(Files.readString(kept.resolve("node1-threads.txt")))
                            .contains("eventloop");
                });
        assertThat(cluster.isRunning(1)).isFalse();
    }

    @Test
    void anUnplannedExitFailsItsTest() throws Exception {
        NodeProcess node = NodeProcess.start(dir, NodeJvm.SMALL);
        ProcessHandle.of(node.pid()).orElseThrow().destroyForcibly();
        Eventually.until(() -> !node.isAlive());

        assertThatThrownBy(node::close).hasMessageContaining("an unplanned exit");
    }

    @ParameterizedTest
    @EnumSource
    void aFaultOfAnEmbeddedNodeFailsOnlyItsOwnTest(Fault fault) throws Exception {
        BrokerFixture innocent = BrokerFixture.start(dir.resolve("innocent"));
        try (innocent) {
            BrokerFixture faulty = BrokerFixture.start(dir.resolve("faulty"));
            plant(fault, faulty);

            assertThatThrownBy(faulty::close).hasMessageContaining(fault.verdict);
        }
    }

    @Test
    void aTestCanDeclareAnErrorButNoBrokenInvariant() throws Exception {
        BrokerFixture node = BrokerFixture.start(dir).expectError("planted");
        plant(Fault.ERROR, node);
        plant(Fault.INVARIANT, node);
        node.restart();

        assertThatThrownBy(node::close)
                .hasMessageContaining(Fault.INVARIANT.verdict)
                .hasMessageNotContaining(Fault.ERROR.verdict);
    }

    private static void plant(Fault fault, BrokerFixture node) throws Exception {
        Field field = Broker.class.getDeclaredField("vertx");
        field.setAccessible(true);
        Vertx vertx = (Vertx) field.get(node.broker());
        Promise<Void> caused = Promise.promise();
        vertx.runOnContext(now -> {
            vertx.runOnContext(later -> caused.complete());
            fault.cause(1_000);
        });
        BrokerFixture.await(caused.future());
        if (fault == Fault.LEAK) {
            // Another test's thread may take the leak from Netty's queue and log it later. A stopping node ignores it.
            Eventually.until(() -> {
                NodeProbe.reportLeaks();
                return node.hasLogged("LEAK: ");
            });
        }
    }
}
