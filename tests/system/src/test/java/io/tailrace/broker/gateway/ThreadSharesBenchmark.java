// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prints the busiest threads of a node with 32 event loops, for each workload. A thread with a tenth of the CPU limits
 * that workload to ten cores. With {@code tailrace.shares.peer}, a second node replicates the partitions.
 */
@Tag("cluster")
@Timeout(1_800)
@RunsAlone
final class ThreadSharesBenchmark {

    private static final int CLIENTS = 32;
    private static final String VALUE = "x".repeat(200);

    /** The JVM's compilers and collectors work mostly at the start, and have several threads. */
    private static final Pattern OF_JVM = Pattern.compile("^(C[12] Compiler|GC Thread|G1 |VM )");

    private final Queue<AutoCloseable> clients = new ConcurrentLinkedQueue<>();
    private GatewayNode node;

    private interface Workload {
        /** Connects a client of the topic, and returns the step that it repeats. */
        Crowd.Task connect(String topic, int client, Crowd crowd) throws Exception;
    }

    @Test
    void allWorkloadsRun(@TempDir Path dir) throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, Boolean.getBoolean("tailrace.shares.peer") ? 2 : 1)) {
            List<String> command = GatewayNode.launcher("-XX:ActiveProcessorCount=32");
            node = GatewayNode.start(cluster, 1, command, null);
            GatewayNode peer = cluster.size() == 1 ? null : GatewayNode.start(cluster, 2, command, null);
            node.awaitHealthy();
            measure("groups", node, (topic, client, crowd) -> produceAndCommit(topic, client));
            measure("transactions", node, (topic, client, crowd) -> transact(topic, client));
            measure("share-groups", node, ThreadSharesBenchmark::share);
            measure("broadcast", node, (topic, client, crowd) -> echo(crowd, "sub", topic, "all"));
            measure("keys", node, (topic, client, crowd) -> echo(crowd, "sub", topic, "key" + client));
            measure("keys-at-peer", peer, (topic, client, crowd) -> echo(crowd, "sub", topic, "key" + client));
            measure("tables", node, (topic, client, crowd) -> echo(crowd, "table", topic, "key" + client));
            measure("signals", node, ThreadSharesBenchmark::signal);
            measure("durable-streams", node, (topic, client, crowd) -> append(topic, client));
            measure("reconnects", node, (topic, client, crowd) -> step -> {
                RawSocket page = crowd.open(Crowd.frame("sub", 1, topic, Crowd.filter("key" + client)));
                if (page != null) {
                    page.close();
                }
            });
        }
    }

    private Crowd.Task produceAndCommit(String topic, int client) {
        var producer = node.kafka().textProducer();
        var consumer = node.kafka()
                .stringConsumer(
                        "group.id", "group" + client, "auto.offset.reset", "earliest", "fetch.max.wait.ms", "50");
        clients.addAll(List.of(producer, consumer));
        consumer.assign(List.of(new TopicPartition(topic, client)));
        return step -> {
            producer.send(new ProducerRecord<>(topic, client, "key", VALUE.repeat(50)))
                    .get();
            consumer.poll(Duration.ofSeconds(1));
            consumer.commitSync();
        };
    }

    private Crowd.Task transact(String topic, int client) {
        var producer = node.kafka().stringProducer("transactional.id", "id" + client);
        clients.add(producer);
        producer.initTransactions();
        return step -> {
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(topic, client, "key", VALUE)).get();
            producer.commitTransaction();
        };
    }

    private static Crowd.Task share(String topic, int client, Crowd crowd) throws IOException {
        RawSocket page = crowd.open(Crowd.frame("share", 1, topic, "'group':'share" + client % 4 + "'"));
        return step -> {
            Crowd.send(page, Crowd.publish(topic, client + "-" + step, VALUE));
            for (JsonObject frame = Crowd.next(page, "pubbed", "shared");
                    frame.containsKey("records");
                    frame = Crowd.next(page, "pubbed", "shared")) {
                List<Long> offsets = frame.getJsonArray("records").stream()
                        .map(it -> ((JsonObject) it).getJsonObject("record").getLong("offset"))
                        .toList();
                Crowd.send(
                        page,
                        "{'type':'answer','id':1,'seq':2,'as':'accept','partition':" + frame.getInteger("partition")
                                + ",'offsets':" + offsets + "}");
            }
        };
    }

    /** A page follows a key, and writes it. */
    private static Crowd.Task echo(Crowd crowd, String type, String topic, String key) throws IOException {
        RawSocket page = crowd.open(Crowd.frame(type, 1, topic, Crowd.filter(key)));
        return step -> {
            Crowd.send(page, Crowd.publish(topic, key, VALUE));
            Crowd.next(page, "pubbed");
        };
    }

    private static Crowd.Task signal(String topic, int client, Crowd crowd) throws IOException {
        String room = "'topic':'" + topic + "','key':'room" + client % 8 + "'";
        RawSocket page = crowd.open("{'type':'watch','id':1,'signals':true," + room + "}");
        return step -> {
            Crowd.send(page, "{'type':'send','data':{}," + room + "}");
            Crowd.send(page, "{'type':'ping'}");
            Crowd.next(page, "pong");
            TimeUnit.MILLISECONDS.sleep(20); // the node drops signals above their sender's rate
        };
    }

    private Crowd.Task append(String topic, int client) {
        String path = "/v1/topics/" + topic + "-" + client % 8 + "/streams/s" + client;
        eventually(() -> assertThat(node.send("PUT", path, "1").statusCode()).isIn(200, 201));
        return step -> assertThat(node.send("POST", path, "1").statusCode()).isIn(200, 204);
    }

    private void measure(String name, GatewayNode gateway, Workload workload) throws Exception {
        if (gateway == null || !name.matches(System.getProperty("tailrace.shares.only", ".*"))) {
            return;
        }
        node.createTopic(name, CLIENTS, node.cluster().size());
        eventually(
                () -> assertThat(gateway.send("GET", "/v1/topics", "").body()).contains(name));
        try (Crowd crowd = new Crowd(gateway)) {
            Crowd.Task[] steps = new Crowd.Task[CLIENTS];
            Crowd.inParallel(CLIENTS, client -> steps[client] = workload.connect(name, client, crowd));
            long durationNs = TimeUnit.SECONDS.toNanos(Long.getLong("tailrace.shares.seconds", 20));
            repeat(steps, durationNs / 2);
            Map<String, Long> before = cpuNs();
            int count = repeat(steps, durationNs);
            Map<String, Long> used = cpuNs();
            used.replaceAll((thread, ns) -> ns - before.getOrDefault(thread, 0L));
            long totalNs = used.values().stream().mapToLong(it -> it).sum();
            String busiest = used.entrySet().stream()
                    .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                    .limit(4)
                    .map(it -> it.getKey() + " " + 100 * it.getValue() / totalNs + " %")
                    .collect(Collectors.joining(", "));
            System.out.printf("%s (%d steps, %d ms of CPU): %s%n", name, count, totalNs / 1_000_000, busiest);
        } finally {
            Crowd.inParallel(clients.size(), i -> clients.remove().close());
        }
    }

    private static int repeat(Crowd.Task[] steps, long durationNs) throws Exception {
        long endNs = System.nanoTime() + durationNs;
        AtomicInteger count = new AtomicInteger();
        Crowd.inParallel(CLIENTS, client -> {
            while (System.nanoTime() - endNs < 0) {
                steps[client].run(count.incrementAndGet());
            }
        });
        return count.get();
    }

    /** Returns the CPU time of each thread, by its id and the 15 characters of its name that Linux keeps. */
    private Map<String, Long> cpuNs() throws IOException {
        Map<String, Long> threads = new HashMap<>();
        try (var tasks = Files.newDirectoryStream(Path.of("/proc/" + node.pid() + "/task"))) {
            for (Path task : tasks) {
                try {
                    threads.put(
                            Files.readString(task.resolve("comm")).strip() + "#" + task.getFileName(),
                            Long.valueOf(
                                    Files.readString(task.resolve("schedstat")).split(" ", 2)[0]));
                } catch (IOException ended) {
                    // An idle thread has ended since it was listed.
                }
            }
        }
        threads.keySet().removeIf(OF_JVM.asPredicate());
        return threads;
    }
}
