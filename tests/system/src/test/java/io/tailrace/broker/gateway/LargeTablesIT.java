// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.tailrace.support.TestOptions;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Large tables and many clients, on a node with the memory of the chart. {@code -Dtailrace.full=true} runs ten times the size. */
@Timeout(600)
@Tag("cluster")
final class LargeTablesIT {
    private static final int SCALE = TestOptions.size(1, 10);

    @TempDir
    static Path dir;

    private static ClusterProcesses node;
    private static int port;

    @BeforeAll
    static void start() throws Exception {
        node = new ClusterProcesses(dir, 1);
        port = FreePorts.one();
        List<String> flags =
                SCALE == 1 ? NodeJvm.SMALL : List.of("-Xmx256m", "-XX:MaxDirectMemorySize=384m", "-XX:+UseSerialGC");
        node.start(1, NodeJvm.tailrace(flags), "http.port", Integer.toString(port));
        node.eventually(() -> assertThat(
                        Http.get("http://localhost:" + port + "/readyz").statusCode())
                .isEqualTo(200));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static String value(int version) {
        return "{\"status\":\"open\",\"version\":" + version + ",\"note\":\"" + "x".repeat(60) + "\"}";
    }

    private static void fill(String topic, int keys, int versions) {
        node.clients().topic(topic, 3);
        node.clients()
                .produce(keys * versions, i -> new ProducerRecord<>(topic, "order-" + i % keys, value(1 + i / keys)));
    }

    private static Socket socket() {
        Socket socket = Socket.open(Http.CLIENT, URI.create("ws://localhost:" + port + "/v1/socket"));
        TokenIssuer.send(socket, "{'type':'hello'}");
        return socket;
    }

    /** Opens the table on all sockets at once, and checks that each gets the last version of every key once. */
    private static void open(String topic, int clients, int keys, int versions) throws Exception {
        List<Socket> sockets =
                Stream.generate(LargeTablesIT::socket).limit(clients).toList();
        Duration cpu = node.cpu(1);
        long startNs = System.nanoTime();
        String last = value(versions);
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Callable<Integer>> readers = sockets.stream()
                    .<Callable<Integer>>map(socket -> () -> {
                        TokenIssuer.send(
                                socket,
                                "{'type':'table','id':1,'topic':'" + topic
                                        + "','filter':{'json':{'status':'open'}},'credit':{'records':1000000,'bytes':1000000000}}");
                        return countRows(socket, last);
                    })
                    .toList();
            for (var rows : threads.invokeAll(readers)) {
                assertThat(rows.get()).isEqualTo(keys);
            }
        } finally {
            sockets.forEach(Socket::close);
        }
        System.out.printf(
                "table: %d clients, %d keys, %d versions: %d ms, and %d ms of the node's CPU%n",
                clients,
                keys,
                versions,
                (System.nanoTime() - startNs) / 1_000_000,
                node.cpu(1).minus(cpu).toMillis());
    }

    private static int countRows(Socket socket, String value) throws InterruptedException {
        BitSet seen = new BitSet();
        int count = 0;
        for (String state = ""; !state.equals("live"); ) {
            JsonObject frame = socket.next("rows", "err");
            assertThat(frame.getString("text")).isNull();
            for (Object it : frame.getJsonArray("rows")) {
                JsonObject row = (JsonObject) it;
                seen.set(
                        Integer.parseInt(row.getString("key").substring("order-".length())),
                        value.equals(row.getString("value")));
                count++;
            }
            state = frame.getString("state");
        }
        assertThat(seen.cardinality())
                .as("distinct keys with their last version")
                .isEqualTo(count);
        return count;
    }

    @Test
    void everyClientGetsEachRowOnce() throws Exception {
        fill("large", 10_000 * SCALE, 20);
        open("large", 1, 10_000 * SCALE, 20);
        fill("shared", 2_000, 10);
        open("shared", 100 * SCALE, 2_000, 10);
        fill("medium", 1_000 * SCALE, 1);
        open("medium", 1, 1_000 * SCALE, 1);
        open("medium", 1, 1_000 * SCALE, 1);
    }
}
