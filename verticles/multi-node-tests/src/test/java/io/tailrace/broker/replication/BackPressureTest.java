// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import static io.tailrace.broker.replication.TestNode.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.controller.TestController;
import io.tailrace.cluster.bus.Append;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.support.Eventually;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader and a follower that stays in sync while it is cut off. */
@Tag("cluster")
class BackPressureTest {

    private static final long MAX_LAG_MS = 600_000;
    private static final long PRODUCER = 7;

    @TempDir
    private Path directory;

    private final TestController controller = new TestController();
    private final TestWire wire = new TestWire();
    private TestNode leader;
    private TestNode follower;

    @BeforeEach
    void start() {
        leader = new TestNode(1, directory.resolve("1"), controller, MAX_LAG_MS);
        follower = new TestNode(2, directory.resolve("2"), controller, MAX_LAG_MS);
        leader.join(wire);
        follower.join(wire);
    }

    @AfterEach
    void stop() {
        follower.close();
        leader.close();
    }

    @Test
    void holdsAppendsInOrderUntilTheFollowerCopiesAgain() {
        wire.cutOff(2);
        PartitionKey key = PartitionKey.of(controller.createTopic("held", List.of(1, 2), 1), 0);

        List<Future<Append.Reply>> sent =
                IntStream.range(0, 20).mapToObj(i -> leader.send(key, 600_000)).toList();
        await(sent.getFirst());
        assertThat(leader.described(key).orElseThrow().logEndOffset()).isEqualTo(1);

        wire.join(2);
        assertThat(sent.stream().map(reply -> await(reply).results().getFirst().baseOffset()))
                .containsExactlyElementsOf(
                        IntStream.range(0, 20).mapToObj(i -> (long) i).toList());
    }

    @Test
    void dropsTheWaitingAppendsOfAClosedConnection() {
        wire.cutOff(2);
        PartitionKey key = PartitionKey.of(controller.createTopic("cancelled", List.of(1, 2), 1), 0);
        await(leader.send(key, 600_000));
        List<Future<Append.Reply>> waiting = List.of(leader.send(key, 600_000), leader.send(key, 100));

        assertThat(leader.cancelAppends(key)).isEqualTo(2);

        assertThat(waiting)
                .allSatisfy(reply ->
                        assertThat(await(reply).results().getFirst().error()).isEqualTo(Errors.REQUEST_TIMED_OUT));
        wire.join(2);
        assertThat(await(leader.send(key, 600_000)).results().getFirst().baseOffset())
                .isEqualTo(1);
    }

    @Test
    void aFollowerCopiesDuringItsSyncButOnlySyncedRecordsAreCommitted() {
        PartitionKey key = PartitionKey.of(controller.createTopic("overlapped", List.of(1, 2), 2), 0);
        assertThat(append(key, 0)).isEqualTo(Errors.NONE);
        CompletableFuture<Void> diskResumes = new CompletableFuture<>();
        follower.disk().onSync(diskResumes::join);
        AtomicBoolean isSecondSent = new AtomicBoolean();
        wire.beforeFetch(fetch ->
                fetch.parts().stream().anyMatch(it -> it.position().fetchOffset() == 2) && !isSecondSent.getAndSet(true)
                        ? leader.send(key, 1_000)
                        : Future.succeededFuture());
        try {
            await(leader.send(key, 300_000));

            Eventually.until(() -> follower.described(key).orElseThrow().logEndOffset() == 3);
            assertThat(leader.described(key).orElseThrow().highWatermark()).isEqualTo(1);
        } finally {
            diskResumes.complete(null);
        }
        Eventually.until(() -> leader.described(key).orElseThrow().highWatermark() == 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aBatchBehindARejectedOneGetsTheSameError(int sequence) {
        PartitionKey key = PartitionKey.of(controller.createTopic("pipelined", List.of(1, 2), 2), 0);
        if (sequence > 0) {
            assertThat(append(key, 0)).isEqualTo(Errors.NONE);
        }
        controller.fence(2, true);
        assertThat(append(key, sequence)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        controller.fence(2, false);
        Eventually.await()
                .atMost(Duration.ofSeconds(60))
                .until(() -> controller.partition("pipelined").isr().size() == 2);

        assertThat(append(key, sequence + 1)).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
        assertThat(append(key, sequence)).isEqualTo(Errors.NONE);
        assertThat(append(key, sequence + 1)).isEqualTo(Errors.NONE);
        assertThat(append(key, sequence + 3)).as("a real gap").isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    private Errors append(PartitionKey key, int sequence) {
        return leader.append(key, "record " + sequence, PRODUCER, sequence, 30_000)
                .error();
    }
}
