// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import io.tailrace.broker.BrokerFixture;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.util.Map;

/** Stands before a node, and makes clients believe that it knows no newer versions than these, and no APIs but these: as brokers that follow Kafka at a distance do. */
final class OlderVersions implements AutoCloseable {

    /** The newest version by API key: those of Redpanda 21 and 22, as far as a client needs them. */
    private static final Map<Integer, Integer> NEWEST = Map.ofEntries(
            Map.entry(0, 7),
            Map.entry(1, 11),
            Map.entry(2, 3),
            Map.entry(3, 7),
            Map.entry(8, 7),
            Map.entry(9, 7),
            Map.entry(10, 2),
            Map.entry(11, 5),
            Map.entry(12, 3),
            Map.entry(13, 3),
            Map.entry(14, 3),
            Map.entry(18, 0),
            Map.entry(19, 4),
            Map.entry(22, 1),
            Map.entry(24, 1),
            Map.entry(25, 1),
            Map.entry(26, 1),
            Map.entry(28, 3));

    /** Length, number of the request, error. */
    private static final int HEADER_BYTES = 10;

    private final int port;
    private final NetServer server;

    /** Vert.x closes its connections when it is no longer referenced. */
    private final NetClient dialler;

    /** @param port that the node advertises */
    OlderVersions(Vertx vertx, int port) {
        this.port = port;
        this.server = vertx.createNetServer();
        this.dialler = vertx.createNetClient();
    }

    void standBefore(int nodePort) {
        server.connectHandler(client -> {
            client.pause();
            dialler.connect(nodePort, "127.0.0.1").onSuccess(node -> {
                client.handler(node::write);
                client.closeHandler(gone -> node.close());
                node.closeHandler(gone -> client.close());
                node.handler(first -> answerVersions(client, node, first));
                client.resume();
            });
        });
        BrokerFixture.await(server.listen(port, "127.0.0.1"));
    }

    /** The first answer of a connection, which is small enough to come at once. */
    private static void answerVersions(NetSocket client, NetSocket node, Buffer answer) {
        node.handler(client::write);
        Buffer apis = Buffer.buffer();
        int count = 0;
        for (int at = HEADER_BYTES + 4; at < answer.length(); at += 6) {
            int newest = NEWEST.getOrDefault((int) answer.getShort(at), -1);
            if (newest >= answer.getShort(at + 2)) {
                apis.appendShort(answer.getShort(at))
                        .appendShort(answer.getShort(at + 2))
                        .appendShort((short) Math.min(newest, answer.getShort(at + 4)));
                count++;
            }
        }
        client.write(Buffer.buffer()
                .appendInt(HEADER_BYTES + apis.length())
                .appendBuffer(answer.getBuffer(4, HEADER_BYTES))
                .appendInt(count)
                .appendBuffer(apis));
    }

    @Override
    public void close() {
        BrokerFixture.await(server.close());
        BrokerFixture.await(dialler.close());
    }
}
