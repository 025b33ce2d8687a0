// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.bench.LiveHeap;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.StockClients;
import io.tailrace.support.Command;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/**
 * Bounds what subscribers of keys cost. Node 1 has all partitions, and further nodes are only gateways. It needs
 * {@code -Dtailrace.full=true} and {@code ss}.
 */
@Tag("cluster")
@Timeout(900)
@EnabledIf(TestOptions.IS_FULL)
@RunsAlone
final class KeyedCostsIT {

    private static final int CLIENTS = 2_000;
    private static final int USERS = 20_000;
    private static final int PARTITIONS = 48;
    private static final int RECORDS_PER_SECOND = 4_000;
    private static final long MAX_CLIENT_BYTES = 5_000;
    private static final long MAX_RESUME_BYTES = 220_000;
    private static final String VALUE = " ".repeat(500);

    @TempDir
    Path dir;

    private final Map<Integer, Integer> ports = new HashMap<>();
    private final List<KeyFollower> clients = new ArrayList<>();
    private ClusterProcesses cluster;
    private KafkaProducer<String, String> producer;

    private interface Step {
        void run(KeyFollower client, int number) throws IOException;
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
        producer.close(Duration.ZERO);
        forAll((client, number) -> client.close());
    }

    @Test
    void heapAndResumes() throws Exception {
        start(1);
        for (int partitions : List.of(2, 1, 6, PARTITIONS)) { // the first round loads the code
            String topic = createTopic(partitions);
            subscribe(topic, partitions, 0, List.of(1));
            write(topic, CLIENTS);
            long heap = LiveHeap.bytes(cluster.pid(1)).orElseThrow();
            subscribe(topic, partitions, CLIENTS, List.of(1));
            long clientBytes = (LiveHeap.bytes(cluster.pid(1)).orElseThrow() - heap) / CLIENTS;
            print(
                    "%d partitions: %d bytes of heap for a client, and %d bytes to subscribe",
                    partitions, clientBytes, clients.getLast().frameBytes);
            assertThat(clientBytes)
                    .as("heap for a client of %d partitions", partitions)
                    .isLessThan(MAX_CLIENT_BYTES);

            forAll((client, number) -> client.close());
            write(topic, CLIENTS);
            long frames = clients.getLast().frames;
            long allocated = allocatedBytes();
            forAll((client, number) -> client.connect(ports.get(1), partitions));
            long resumeBytes = (allocatedBytes() - allocated) / CLIENTS;
            print(
                    "%d partitions: a resume allocates %d bytes, and takes %d frames",
                    partitions, resumeBytes, clients.getLast().frames - frames);
            assertThat(resumeBytes)
                    .as("allocation of a resume of %d partitions", partitions)
                    .isLessThan(MAX_RESUME_BYTES);
            assertThat(clients).allMatch(client -> client.values.size() == 1);
        }
    }

    @Test
    void bytesAndCpu() throws Exception {
        start(5);
        String topic = createTopic(PARTITIONS);
        List<Integer> one = List.of(2);
        List<Integer> four = List.of(2, 3, 4, 5);
        for (List<Integer> gateways : List.of(four, one, four, one, four)) { // the first round compiles the code
            subscribe(topic, PARTITIONS, CLIENTS, gateways);
            List<Duration> before =
                    IntStream.rangeClosed(1, 5).mapToObj(cluster::cpu).toList();
            deliver(topic);
            List<Long> ms = IntStream.rangeClosed(1, 5)
                    .mapToObj(node ->
                            cluster.cpu(node).minus(before.get(node - 1)).toMillis())
                    .toList();
            print(
                    "%d gateways: %d ms of CPU, by node %s",
                    gateways.size(), ms.stream().mapToLong(it -> it).sum(), ms);
        }

        subscribe(topic, PARTITIONS, USERS / 100, one);
        long before = busBytes(2);
        deliver(topic);
        double ratio = (double) (busBytes(2) - before) / clients.size() / VALUE.length();
        print("%.1f bytes received for each delivered byte", ratio);
        // The clients follow a hundredth of the keys, so a gateway that got all records would have a ratio of over 100.
        assertThat(ratio).as("bytes received for each delivered byte").isBetween(1.0, 10.0);
    }

    private void start(int nodes) throws Exception {
        cluster = new ClusterProcesses(dir, nodes);
        for (int node = 1; node <= nodes; node++) {
            ports.put(node, FreePorts.one());
            cluster.start(
                    node,
                    "http.port",
                    ports.get(node).toString(),
                    "node.storage",
                    node == 1 ? "" : "none",
                    "controller.quorum.bootstrap.servers",
                    cluster.config(1).get("cluster.listener"));
        }
        producer = StockClients.at(cluster.address(1)).stringProducer();
        awaitOnAllNodes("/readyz");
    }

    private void awaitOnAllNodes(String path) {
        for (int port : ports.values()) {
            cluster.eventually(
                    () -> assertThat(Http.get("http://localhost:" + port + path).statusCode())
                            .isEqualTo(200));
        }
    }

    private String createTopic(int partitions) throws Exception {
        String topic = "inbox" + partitions;
        try (Admin admin = cluster.admin(1)) {
            StockClients.createTopics(admin, new NewTopic(topic, partitions, (short) 1));
        }
        awaitOnAllNodes("/v1/admin/topics/" + topic);
        return topic;
    }

    /** Replaces all clients. */
    private void subscribe(String topic, int partitions, int count, List<Integer> nodes) throws Exception {
        forAll((client, number) -> client.close());
        clients.clear();
        IntStream.range(0, count).forEach(user -> clients.add(new KeyFollower(topic, "user-" + user)));
        forAll((client, number) -> client.connect(ports.get(nodes.get(number % nodes.size())), partitions));
    }

    private void deliver(String topic) throws Exception {
        write(topic, USERS);
        forAll((client, number) -> client.awaitValues(1));
    }

    /** Writes one record for each user, in random order and at a steady rate. */
    private void write(String topic, int users) {
        List<Integer> order = new ArrayList<>(IntStream.range(0, users).boxed().toList());
        Collections.shuffle(order, new Random(1));
        long startNs = System.nanoTime();
        for (int i = 0; i < users; i++) {
            LockSupport.parkNanos(startNs + TimeUnit.SECONDS.toNanos(i) / RECORDS_PER_SECOND - System.nanoTime());
            producer.send(new ProducerRecord<>(topic, "user-" + order.get(i), VALUE));
        }
        producer.flush();
    }

    private void forAll(Step step) throws Exception {
        List<Callable<Void>> tasks = IntStream.range(0, clients.size())
                .<Callable<Void>>mapToObj(number -> () -> {
                    step.run(clients.get(number), number);
                    return null;
                })
                .toList();
        try (ExecutorService threads =
                Executors.newFixedThreadPool(200, Thread.ofVirtual().factory())) {
            for (Future<Void> task : threads.invokeAll(tasks)) {
                task.get();
            }
        }
    }

    private long allocatedBytes() throws IOException {
        String threads = output(Command.jdkTool("jcmd"), Long.toString(cluster.pid(1)), "Thread.print", "-e");
        return Pattern.compile("allocated=(\\d+)([BKMG])")
                .matcher(threads)
                .results()
                .mapToLong(it -> Long.parseLong(it.group(1)) << (10 * "BKMG".indexOf(it.group(2))))
                .sum();
    }

    /** Returns all that the node's event bus has received, with its envelopes and TLS. */
    private long busBytes(int node) throws IOException {
        String sockets = output("ss", "-tinH", "sport", "=", ":" + (cluster.clusterPort(node) + 2));
        return Pattern.compile("bytes_received:(\\d+)")
                .matcher(sockets)
                .results()
                .mapToLong(it -> Long.parseLong(it.group(1)))
                .sum();
    }

    private static String output(String... command) throws IOException {
        return new String(new ProcessBuilder(command).start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static void print(String format, Object... values) {
        System.out.println("keyed costs: " + format.formatted(values));
    }
}
