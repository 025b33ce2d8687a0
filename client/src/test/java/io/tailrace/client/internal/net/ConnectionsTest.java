// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.ClientOptions;
import io.tailrace.client.internal.net.Connections.Use;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ConnectionsTest {

    private static final ConnectionSecurity PLAINTEXT = new ConnectionSecurity(null, Optional.empty(), null);

    private static final short METADATA_VERSION = 4;

    /** A request that has arrived at the broker. */
    private record Request(long arrivedNs, IntConsumer answerWithThrottleMs) {}

    private final Vertx vertx = Vertx.vertx();
    private final VertxInternals internals = VertxInternals.of(vertx);
    private final Context context = vertx.getOrCreateContext();
    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();

    @AfterEach
    void close() throws Exception {
        vertx.close().await(60, TimeUnit.SECONDS);
    }

    @Test
    void aBrokerIsFoundAtAnotherAddressOfItsName() throws Exception {
        NetServer second = vertx.createNetServer()
                .connectHandler(socket -> {})
                .listen(0, "127.0.0.1")
                .await(60, TimeUnit.SECONDS);
        List<InetAddress> addresses = List.of(
                InetAddress.getByAddress("brokers", new byte[] {127, 0, 0, 2}),
                InetAddress.getByAddress("brokers", new byte[] {127, 0, 0, 1}));
        NetSocket socket = Connections.connect(
                        vertx.createNetClient(),
                        second.actualPort(),
                        addresses.iterator(),
                        new IOException("not tried"))
                .await(60, TimeUnit.SECONDS);
        assertThat(socket.remoteAddress().port()).isEqualTo(second.actualPort());
    }

    @Test
    void aThrottledClientWaitsWithItsRequestsAndNoneTimesOut() throws Exception {
        SocketAddress broker = broker();
        Connections connections = new Connections(vertx, internals, ClientOptions.of("localhost:9092"), PLAINTEXT);
        int throttleMs = 1_200;
        Duration timeout = Duration.ofSeconds(1);
        Connection connection = await(onContext(() -> connections.to(broker, Connections.ASK)));

        Future<?> first = onContext(() -> connection.ask(new MetadataRequestData(), METADATA_VERSION));
        Request throttled = requests.take();
        Future<?> sentBefore = onContext(() -> connection.ask(new MetadataRequestData(), METADATA_VERSION, timeout));
        Request unread = requests.take();
        long beginNs = System.nanoTime();
        throttled.answerWithThrottleMs().accept(throttleMs);
        await(first);
        Future<?> sentAfter = onContext(() -> connection.ask(new MetadataRequestData(), METADATA_VERSION, timeout));

        Request held = requests.take();
        assertThat(Duration.ofNanos(held.arrivedNs() - beginNs)).isGreaterThanOrEqualTo(Duration.ofMillis(throttleMs));
        unread.answerWithThrottleMs().accept(0);
        held.answerWithThrottleMs().accept(0);
        await(sentBefore);
        await(sentAfter);
    }

    @Test
    void anIdleConnectionClosesUnlessARequestIsOpenOrRecordsAreLocked() throws Exception {
        SocketAddress broker = broker();
        Connections connections = new Connections(vertx, internals, ClientOptions.of("localhost:9092"), PLAINTEXT, 50);
        Use locks = new Use("share", true);
        Connection sharing = await(onContext(() -> connections.to(broker, locks)));
        Future<?> fetch = onContext(() -> connections
                .to(broker, Connections.ASK)
                .compose(connection -> connection.ask(new MetadataRequestData(), METADATA_VERSION)));
        Request open = requests.take();

        Connection idle = await(onContext(() -> connections.to(broker, Connections.PRODUCE)));
        await(idle.closed());

        open.answerWithThrottleMs().accept(0);
        await(fetch);
        assertThat(await(onContext(() -> connections.to(broker, locks)))).isSameAs(sharing);
        assertThat(await(onContext(() -> connections.to(broker, Connections.PRODUCE))))
                .isNotSameAs(idle);
    }

    /** Answers ApiVersions at once, and leaves other requests to the test. */
    private SocketAddress broker() throws Exception {
        NetServer server = vertx.createNetServer()
                .connectHandler(socket -> internals.read(
                        socket, new FrameDecoder(request -> take(socket, request), () -> socket.close())))
                .listen(0, "127.0.0.1")
                .await(60, TimeUnit.SECONDS);
        return SocketAddress.inetSocketAddress(server.actualPort(), "127.0.0.1");
    }

    private void take(NetSocket socket, ByteBuffer request) {
        short api = request.getShort();
        short version = request.getShort();
        int number = request.getInt();
        if (api == Api.API_VERSIONS.key()) {
            ApiVersionsResponseData versions = new ApiVersionsResponseData();
            versions.apiKeys()
                    .add(new ApiVersion().setApiKey(Api.METADATA.key()).setMaxVersion(METADATA_VERSION));
            FakeCluster.respond(socket, number, versions, version);
        } else {
            requests.add(new Request(
                    System.nanoTime(),
                    throttleMs -> FakeCluster.respond(
                            socket, number, new MetadataResponseData().setThrottleTimeMs(throttleMs), version)));
        }
    }

    private <T> Future<T> onContext(Supplier<Future<T>> work) {
        Promise<T> done = Promise.promise();
        context.runOnContext(go -> work.get().onSuccess(done::complete).onFailure(done::fail));
        return done.future();
    }

    private static <T> T await(Future<T> future) throws Exception {
        return future.await(60, TimeUnit.SECONDS);
    }
}
