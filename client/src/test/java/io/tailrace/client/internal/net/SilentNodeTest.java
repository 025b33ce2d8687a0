// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static io.tailrace.client.internal.net.FakeCluster.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.ClientHealth;
import io.tailrace.client.ClientHealth.Reading;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.internal.admin.HealthCheck;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Node 1 goes silent without closing its connections. The request timeout is an hour, so it ends no wait here. */
@Timeout(120)
@Tag("slow")
final class SilentNodeTest {

    private static final ConnectionSecurity PLAINTEXT = new ConnectionSecurity(null, Optional.empty(), null);

    /** More than the buffers of both sockets take. */
    private static final int LARGE_BYTES = 24 << 20;

    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private final FakeCluster cluster = new FakeCluster(vertx);
    private Brokers brokers = brokers(cluster.address(1));

    @AfterEach
    void close() throws Exception {
        await(() -> brokers.end(new IllegalStateException("the test has ended")));
        vertx.close().await(60, TimeUnit.SECONDS);
    }

    @Test
    void aRequestFailsWhenItsSilentNodeIsFenced() throws Exception {
        Connection connection = leaderConnection();
        cluster.silence(1);
        Future<?> sent = onContext(() -> connection.ask(produce(1), 8));
        cluster.fenceFirstNode();

        assertThatThrownBy(() -> await(() -> sent))
                .isInstanceOf(DisconnectException.class)
                .hasMessageContaining(cluster.address(1) + " closed: it does not respond");
        assertThat(leader()).isEqualTo(2);
    }

    @Test
    void aRequestFailsAlthoughItsBytesAreStillQueued() throws Exception {
        Connection connection = leaderConnection();
        cluster.silence(1);
        cluster.fenceFirstNode();

        assertThatThrownBy(() -> await(() -> connection.ask(produce(LARGE_BYTES), 8)))
                .isInstanceOf(DisconnectException.class);
    }

    @Test
    void aRequestTimesOutAlthoughItsBytesAreStillQueued() throws Exception {
        Connection connection = leaderConnection();
        cluster.silence(1);

        assertThatThrownBy(() -> await(() -> connection.ask(produce(LARGE_BYTES), 8, Duration.ofMillis(100))))
                .hasMessageContaining("no response to PRODUCE in 100 ms");
    }

    @Test
    void theSetupOfAConnectionFailsWhenItsSilentNodeIsFenced() throws Exception {
        assertThat(leader()).isOne();
        cluster.silence(1);
        cluster.fenceFirstNode();

        assertThatThrownBy(() -> await(() -> brokers.node(1, Connections.PRODUCE)))
                .isInstanceOf(DisconnectException.class);
    }

    @Test
    void aSlowNodeKeepsItsRequestWhileTheClusterListsIt() throws Exception {
        Connection connection = leaderConnection();
        int before = cluster.lookups.get();
        Future<?> sent = onContext(() -> connection.ask(produce(1), 8));
        until(() -> cluster.lookups.get() >= before + 4 && !cluster.held.isEmpty());

        cluster.held.forEach(Runnable::run);

        await(() -> sent);
    }

    @Test
    void aLookupLeavesASilentBootstrapAddressThatNoNodeAdvertises() throws Exception {
        brokers = brokers(cluster.listen(1));
        assertThat(leader()).isOne();
        cluster.silence(1);
        cluster.fenceFirstNode();

        assertThat(await(() -> brokers.withRetries(brokers::members))).containsOnlyKeys(2, 3);
    }

    @Test
    void aGroupLeavesItsSilentCoordinator() throws Exception {
        assertThat(leader()).isOne();
        await(() -> brokers.reachCoordinator("workers"));
        cluster.silence(1);
        cluster.fenceFirstNode();

        await(() -> brokers.withRetries(() -> brokers.reachCoordinator("workers")));

        assertThat(await(() -> Future.succeededFuture(brokers.coordinatorAddress("workers"))))
                .isEqualTo(cluster.address(2));
    }

    @Test
    void lookupsLeaveANodeThatIsCutOffAndRepeatsOldMetadata() throws Exception {
        assertThat(leader()).isOne();
        cluster.fenceFirstNode();

        until(() -> {
            context.runOnContext(go -> brokers.forget(TOPIC));
            return leader() == 2;
        });
    }

    @Test
    void healthNamesTheSilentNodeUntilItIsFenced() throws Exception {
        Lifecycle lifecycle = new Lifecycle(vertx, brokers);
        await(() -> lifecycle.open(new Member(), context));
        Callable<ClientHealth> health = () -> await(() -> new HealthCheck(vertx, brokers, lifecycle).run());
        until(() -> health.call().isHealthy());

        cluster.silence(1);
        ClientHealth during = health.call();
        assertThat(during.isReachable()).isTrue();
        assertThat(during.trouble())
                .contains("node 1 at " + cluster.address(1)
                        + " does not respond within 3000 ms (for group workers, orders-0)");

        cluster.fenceFirstNode();
        until(() -> health.call().isHealthy());
    }

    /** A stream of the group "workers". */
    private static final class Member implements Lifecycle.Part {
        @Override
        public Future<Void> finish() {
            return Future.succeededFuture();
        }

        @Override
        public Future<Void> stop(Throwable cause) {
            return Future.succeededFuture();
        }

        @Override
        public List<Reading> reading() {
            return List.of(new Reading(Optional.of("workers"), new TopicPartition(TOPIC, 0), 0, -1, Duration.ZERO));
        }
    }

    private Brokers brokers(SocketAddress bootstrap) {
        ClientOptions options = ClientOptions.of(bootstrap.toString()).withRequestTimeout(Duration.ofHours(1));
        return new Brokers(vertx, VertxInternals.of(vertx), options, PLAINTEXT);
    }

    private int leader() throws Exception {
        return await(() -> brokers.topic(TOPIC, false)).leaders().get(0);
    }

    private Connection leaderConnection() throws Exception {
        int leader = leader();
        return await(() -> brokers.node(leader, Connections.PRODUCE));
    }

    private static ProduceRequestData produce(int bytes) {
        ProduceRequestData request = new ProduceRequestData();
        request.topicData()
                .add(new TopicProduceData()
                        .setName(TOPIC)
                        .setPartitionData(List.of(new PartitionProduceData()
                                .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(bytes))))));
        return request;
    }

    private static void until(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            Thread.sleep(20);
        }
    }

    private <T> Future<T> onContext(Supplier<Future<T>> work) {
        Promise<T> done = Promise.promise();
        context.runOnContext(go -> work.get().onSuccess(done::complete).onFailure(done::fail));
        return done.future();
    }

    private <T> T await(Supplier<Future<T>> work) throws Exception {
        return onContext(work).await(60, TimeUnit.SECONDS);
    }
}
