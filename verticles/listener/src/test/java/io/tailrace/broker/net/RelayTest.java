// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.net;

import static io.tailrace.broker.net.ListenerFixture.await;
import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.RecvByteBufAllocator;
import io.tailrace.broker.relay.RelayHeader;
import io.tailrace.broker.relay.RelayNetwork;
import io.tailrace.broker.relay.Routing;
import io.tailrace.broker.request.ApiRegistry;
import io.tailrace.broker.request.NodeIdentity;
import io.tailrace.broker.request.RequestContext;
import io.tailrace.broker.request.Responses;
import io.tailrace.cluster.metadata.SharedAddress;
import io.tailrace.support.FreePorts;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Node 1 relays to node 2. A plain socket on one of two event loops serves as the cluster port. */
final class RelayTest {

    private final Vertx vertx =
            Vertx.vertx(new VertxOptions().setPreferNativeTransport(true).setEventLoopPoolSize(2));
    private final NetClient dialler = vertx.createNetClient();
    private final int firstPort = FreePorts.inARow(4);
    private final AtomicInteger failedRelays = new AtomicInteger();
    private final ListenerDependencies relayDeps =
            ListenerDependencies.plain(ListenerFixture.budget(), new ListenerMetrics() {
                @Override
                public void relayFailed() {
                    failedRelays.incrementAndGet();
                }
            });
    private final ListenerDependencies targetDeps = ListenerDependencies.plain(new RequestBudget(1 << 20));
    private final AtomicInteger produced = new AtomicInteger();
    private final Set<Boolean> ranOnClusterLoop = ConcurrentHashMap.newKeySet();

    private volatile EventLoop clusterLoop;
    private volatile boolean targetHangs;
    private volatile boolean targetIsFenced;
    private NetServer clusterPort;
    private KafkaListener relay;
    private KafkaListener target;

    @BeforeEach
    void start() {
        ContextInternal context = (ContextInternal) vertx.getOrCreateContext();
        clusterLoop = context.nettyEventLoop();
        clusterPort = await(vertx.createNetServer().connectHandler(this::accept).listen(0, "127.0.0.1"));
        relay = listen(1, firstPort, relayDeps);
        target = listen(2, firstPort + 2, targetDeps);
    }

    private void accept(NetSocket socket) {
        socket.handler(header -> {
            if (!targetHangs) {
                assertThat(clusterLoop.inEventLoop()).isTrue();
                Future<Void> unused = socket.write("k");
                target.adopt(channel(socket), RelayHeader.decode(header));
            }
        });
    }

    private KafkaListener listen(int nodeId, int port, ListenerDependencies deps) {
        ApiRegistry apis = ApiRegistry.of(
                List.of(ListenerFixture.api(ApiKeys.PRODUCE, (RequestContext context, ProduceRequestData request) -> {
                    ranOnClusterLoop.add(clusterLoop.inEventLoop());
                    produced.incrementAndGet();
                    return vertx.timer(2, TimeUnit.MILLISECONDS).map(Responses.none());
                })),
                () -> ListenerFixture.FEATURES,
                () -> new NodeIdentity("cluster", nodeId));
        SharedAddress address = new SharedAddress("PLAINTEXT", "localhost", port, port + 1, 1);
        ListenerConfig config =
                ListenerFixture.config().with(new ConnectionLimits(100, 100, Map.of(), 600_000, 30_000, 5_000));
        KafkaListener listener = new KafkaListener(
                vertx,
                config,
                apis,
                deps,
                Optional.of(new Routing(Optional.empty(), Optional.of(address), new Network(nodeId))));
        await(listener.listen());
        return listener;
    }

    @AfterEach
    void stop() {
        await(relay.close());
        await(target.close());
        await(vertx.close());
    }

    @Test
    void forwardsAllRecordsOfAProducerThatClosesAtOnce() throws Exception {
        try (RawClient client = connect()) {
            for (int i = 0; i < 200; i++) {
                client.send(produceWithoutAcks(100_000));
            }
        }
        eventually(() -> assertThat(produced).hasValue(200));
        assertAllReleased();
    }

    @Test
    void keepsRelayedBytesOffTheClusterPortsEventLoop() throws Exception {
        for (int i = 0; i < 20; i++) {
            try (RawClient client = connect()) {
                client.send(produceWithoutAcks(10));
            }
        }
        eventually(() -> assertThat(produced).hasValue(20));
        assertThat(ranOnClusterLoop).containsExactly(false);
        assertAllReleased();
    }

    @Test
    void aTargetThatClosesItsListenerEndsTheRelayAndKeepsItsClusterPort() throws Exception {
        try (RawClient client = connectAndGreet()) {
            Future<Void> closed = target.close();
            assertThat(client.isHungUpOn()).isTrue();
            await(closed);
        }
        try (Socket peer = new Socket("127.0.0.1", clusterPort.actualPort())) {
            assertThat(peer.isConnected()).isTrue();
        }
        assertAllReleased();
    }

    @Test
    void aRelayThatStopsClosesBothSides() throws Exception {
        try (RawClient client = connectAndGreet()) {
            await(relay.close());
            assertThat(client.isHungUpOn()).isTrue();
        }
        assertAllReleased();
    }

    @Test
    void closesClientsWhoseTargetIsFencedAndRelaysAgainWhenItReturns() throws Exception {
        try (RawClient client = connectAndGreet()) {
            targetIsFenced = true;
            assertThat(client.isHungUpOn()).isTrue();
        }
        assertAllReleased();
        targetIsFenced = false;
        connectAndGreet().close();
        assertAllReleased();
    }

    @Test
    @Tag("cluster")
    void closesClientsWhoseTargetHangsOrIsDown() throws Exception {
        targetHangs = true;
        try (RawClient client = connect()) {
            assertThat(client.isHungUpOn()).isTrue();
        }
        assertThat(failedRelays).hasValue(1);
        await(clusterPort.close());
        try (RawClient client = connect()) {
            assertThat(client.isHungUpOn()).isTrue();
        }
        assertThat(failedRelays).hasValue(2);
        assertAllReleased();
    }

    @Test
    void aDamagedHeaderIsRefusedOrDecoded() {
        RelayHeader header = new RelayHeader(1007, "EXTERNAL", true, new InetSocketAddress("2001:db8::1", 65_535));
        assertThat(RelayHeader.decode(header.encode())).isEqualTo(header);
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 20_000; i++) {
            Buffer bytes = header.encode();
            bytes.setByte(random.nextInt(bytes.length()), (byte) random.nextInt());
            try {
                assertThat(RelayHeader.decode(bytes.getBuffer(0, random.nextInt(bytes.length() + 1)))
                                .client()
                                .isUnresolved())
                        .isFalse();
            } catch (IllegalArgumentException expected) {
                refused++;
            }
        }
        assertThat(refused).isBetween(1, 19_999);
    }

    private RawClient connect() throws Exception {
        return new RawClient(firstPort + 1);
    }

    private RawClient connectAndGreet() throws Exception {
        RawClient client = connect();
        client.send(ApiKeys.API_VERSIONS, 0, 1, new ApiVersionsRequestData());
        client.receive();
        assertThat(targetDeps.counts().total()).isOne();
        return client;
    }

    private void assertAllReleased() {
        for (ListenerDependencies deps : List.of(relayDeps, targetDeps)) {
            eventually(() -> {
                assertThat(deps.counts().total()).isZero();
                assertThat(deps.memory().responses().usedBytes()).isZero();
            });
        }
    }

    private static byte[] produceWithoutAcks(int bytes) {
        ProduceRequestData request = new ProduceRequestData().setAcks((short) 0);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName("t")
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(bytes))))));
        return RawClient.frame(ApiKeys.PRODUCE, 9, 1, request);
    }

    private static Channel channel(NetSocket socket) {
        return ((NetSocketInternal) socket).channelHandlerContext().channel();
    }

    private final class Network implements RelayNetwork {

        private final int nodeId;

        Network(int nodeId) {
            this.nodeId = nodeId;
        }

        @Override
        public int nodeId() {
            return nodeId;
        }

        @Override
        public boolean isRegistered(int id) {
            return true;
        }

        @Override
        public boolean isFenced(int id) {
            return targetIsFenced;
        }

        @Override
        public boolean isClusterLoop(EventLoop loop) {
            return loop.equals(clusterLoop);
        }

        @Override
        public Future<Channel> open(int id, RelayHeader header, RecvByteBufAllocator reads, long timeoutMs) {
            return dialler.connect(clusterPort.actualPort(), "127.0.0.1").compose(socket -> {
                Promise<Channel> opened = Promise.promise();
                socket.handler(response -> opened.complete(channel(socket)));
                return socket.write(header.encode()).compose(written -> opened.future());
            });
        }

        @Override
        public void relayed(int id, int bytes) {
            ranOnClusterLoop.add(clusterLoop.inEventLoop());
        }
    }
}
