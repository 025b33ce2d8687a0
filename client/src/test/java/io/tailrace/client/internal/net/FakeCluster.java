// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.internal.net;

import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;

/**
 * Three brokers on real sockets, which serve lookups for one partition. The first listed node leads it and coordinates
 * all groups. Produce requests wait until the test releases them.
 */
final class FakeCluster {

    static final String TOPIC = "orders";

    /** The versions are the last ones without tagged fields in the header. */
    private static final Map<Api, Integer> VERSIONS =
            Map.of(Api.METADATA, 8, Api.FIND_COORDINATOR, 2, Api.PRODUCE, 8, Api.LIST_OFFSETS, 5);

    /** The number of metadata requests that were answered. */
    final AtomicInteger lookups = new AtomicInteger();

    /** The responses to produce requests. */
    final List<Runnable> held = new CopyOnWriteArrayList<>();

    private final Vertx vertx;
    private final Map<Integer, SocketAddress> addresses = new ConcurrentHashMap<>();
    private final Map<Integer, List<Integer>> views = new ConcurrentHashMap<>();
    private final Map<NetSocket, Integer> sockets = new ConcurrentHashMap<>();
    private final List<Integer> silent = new CopyOnWriteArrayList<>();

    FakeCluster(Vertx vertx) {
        this.vertx = vertx;
        for (int node = 1; node <= 3; node++) {
            addresses.put(node, listen(node));
            views.put(node, List.of(1, 2, 3));
        }
    }

    /** Opens a port of the node. Only its first port is advertised. */
    SocketAddress listen(int node) {
        int port = vertx.createNetServer()
                .connectHandler(socket -> {
                    sockets.put(socket, node);
                    VertxInternals.of(vertx)
                            .read(socket, new FrameDecoder(request -> take(node, socket, request), socket::close));
                    if (silent.contains(node)) {
                        socket.pause();
                    }
                })
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
        return SocketAddress.inetSocketAddress(port, "127.0.0.1");
    }

    SocketAddress address(int node) {
        return addresses.get(node);
    }

    /** Makes the node stop reading, as a paused process does. It still accepts connections. */
    void silence(int node) {
        silent.add(node);
        sockets.forEach((socket, owner) -> {
            if (owner == node) {
                socket.pause();
            }
        });
    }

    /** Removes node 1 from the metadata of the other nodes. */
    void fenceFirstNode() {
        views.put(2, List.of(2, 3));
        views.put(3, List.of(2, 3));
    }

    private void take(int node, NetSocket socket, ByteBuffer request) {
        short api = request.getShort();
        short version = request.getShort();
        int number = request.getInt();
        if (api == Api.PRODUCE.key()) {
            held.add(() -> respond(socket, number, new ProduceResponseData(), version));
        } else if (!silent.contains(node)) {
            respond(socket, number, response(api, views.get(node)), version);
        }
    }

    private ApiMessage response(short api, List<Integer> listed) {
        int first = listed.get(0);
        if (api == Api.API_VERSIONS.key()) {
            ApiVersionsResponseData versions = new ApiVersionsResponseData();
            VERSIONS.forEach((known, max) -> versions.apiKeys()
                    .add(new ApiVersion().setApiKey(known.key()).setMaxVersion(max.shortValue())));
            return versions;
        }
        if (api == Api.FIND_COORDINATOR.key()) {
            return new FindCoordinatorResponseData()
                    .setNodeId(first)
                    .setHost(address(first).host())
                    .setPort(address(first).port());
        }
        if (api == Api.LIST_OFFSETS.key()) {
            return new ListOffsetsResponseData()
                    .setTopics(List.of(new ListOffsetsTopicResponse()
                            .setName(TOPIC)
                            .setPartitions(List.of(new ListOffsetsPartitionResponse().setOffset(0)))));
        }
        lookups.incrementAndGet();
        MetadataResponseData metadata = new MetadataResponseData();
        listed.forEach(node -> metadata.brokers()
                .add(new MetadataResponseBroker()
                        .setNodeId(node)
                        .setHost(address(node).host())
                        .setPort(address(node).port())));
        metadata.topics()
                .add(new MetadataResponseTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(new MetadataResponsePartition().setLeaderId(first))));
        return metadata;
    }

    static void respond(NetSocket socket, int number, ApiMessage response, short version) {
        byte[] body =
                MessageUtil.toByteBufferAccessor(response, version).buffer().array();
        socket.write(Buffer.buffer()
                .appendInt(Integer.BYTES + body.length)
                .appendInt(number)
                .appendBytes(body));
    }
}
