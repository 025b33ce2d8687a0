// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.durable;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.client.RecordFormat.strings;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.DurableStreams;
import io.tailrace.client.TailraceClient;
import io.tailrace.cluster.metadata.StreamTopics;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills the leader of all streams again and again. The stock clients for JavaScript and Python each write a stream and
 * follow the other's. Fifteen pages on three nodes and five reactive clients race to increment one key.
 *
 * <p>{@code -Dtailrace.full=true} runs it at full size.
 */
@Tag("cluster")
@Timeout(3600)
@RunsAlone
final class StreamKillsIT {

    private static final int KILLS = TestOptions.size(3, 100);
    private static final int SERVICES = 5;
    private static final int WRITERS = 20;
    private static final String TOPIC = "streams";
    private static final String END = "-1";
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @TempDir
    Path dir;

    private final Vertx vertx = Vertx.vertx();
    private final ExecutorService services = Executors.newCachedThreadPool();
    private final Map<String, Process> programs = new HashMap<>();
    private final Queue<String> counted = new ConcurrentLinkedQueue<>();
    private volatile boolean isRunning = true;

    @AfterEach
    void stop() {
        programs.values().forEach(Process::destroyForcibly);
        services.shutdownNow();
        vertx.close().await();
    }

    @Test
    void eachAcknowledgedWriteIsReadOnceAndNoUpdateIsLost() throws Exception {
        StreamPackages.install();
        int[] ports = {FreePorts.one(), FreePorts.one(), FreePorts.one()};
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 3);
                Admin admin = cluster.admin()) {
            for (int node = 1; node <= 3; node++) {
                cluster.start(node, "http.port", Integer.toString(ports[node - 1]));
            }
            NewTopic topic = new NewTopic(TOPIC, 1, (short) 3)
                    .configs(Map.of(StreamTopics.KEY, "true", "min.insync.replicas", "2"));
            cluster.eventually(
                    TIMEOUT, () -> assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS))
                            .hasSize(3));
            createTopics(admin, topic);
            for (String name : List.of("js", "py")) {
                cluster.eventually(TIMEOUT, () -> assertThat(new StreamClient(ports[0])
                                .put(name, StreamClient.JSON, "")
                                .statusCode())
                        .isIn(200, 201));
            }
            List<Future<?>> racing = startClients(cluster, ports);

            for (int kill = 0; kill < KILLS; kill++) {
                int leader = awaitProgress(cluster, admin);
                cluster.kill(leader);
                cluster.start(leader, "http.port", Integer.toString(ports[leader - 1]));
                cluster.eventually(TIMEOUT, () -> new StreamClient(ports[leader - 1]).send("HEAD", "js"));
            }
            awaitProgress(cluster, admin);
            // So far, each attempt of a page may have met a kill.
            cluster.eventually(
                    TIMEOUT, () -> assertThat(writers(acknowledgedUpdates())).hasSize(WRITERS));
            stopClients(racing);

            Map<String, List<String>> stored = consume(cluster);
            assertFollowed("js", "py", stored.get("js"));
            assertFollowed("py", "js", stored.get("py"));
            assertCounted(stored.get("counter"));
            System.out.printf(
                    "%d kills: %d and %d appends, %d updates, %d of unknown outcome%n",
                    KILLS,
                    stored.get("js").size(),
                    stored.get("py").size(),
                    stored.get("counter").size(),
                    lines("js", "unknown").size());
        }
    }

    private List<Future<?>> startClients(ClusterProcesses cluster, int[] ports) throws Exception {
        List<String> urls =
                IntStream.of(ports).mapToObj(port -> "http://127.0.0.1:" + port).toList();
        Path js = StreamPackages.DIR;
        launch("js", "node", js.resolve("kills.js").toString(), urls.get(0), urls.get(1), urls.get(2));
        launch(
                "py",
                StreamPackages.python(),
                js.resolveSibling("python/kills.py").toString(),
                urls.get(1));
        List<Future<?>> racing = new ArrayList<>();
        for (int i = 0; i < SERVICES; i++) {
            String name = "service-" + i;
            TailraceClient client = TailraceClient.create(vertx, ClientOptions.of(cluster.bootstrap()));
            racing.add(services.submit(
                    () -> increment(name, client.durableStreams(TOPIC, StreamClient.JSON, strings(), strings()))));
        }
        return racing;
    }

    private Void increment(String name, DurableStreams<String> streams) throws InterruptedException {
        while (isRunning) {
            String written = streams.update("counter", last -> JsonObject.of(
                                    "count",
                                    last.map(it -> new JsonObject(it).getLong("count"))
                                                    .orElse(0L)
                                            + 1,
                                    "by",
                                    name)
                            .encode())
                    .await()
                    .indefinitely();
            counted.add(describe(written));
            Thread.sleep(3000 - System.currentTimeMillis() % 3000); // wakes with the pages
        }
        return null;
    }

    /** Waits until all replicas are in sync and both stock clients have written again. Returns the leader. */
    private int awaitProgress(ClusterProcesses cluster, Admin admin) throws IOException {
        for (String program : List.of("js", "py")) {
            int before = lines(program, "acked").size();
            cluster.eventually(TIMEOUT, () -> assertThat(lines(program, "acked").size())
                    .as(errors(program))
                    .isGreaterThan(before));
        }
        cluster.eventually(TIMEOUT, () -> assertThat(partition(admin).isr()).hasSize(3));
        return partition(admin).leader().id();
    }

    private static TopicPartitionInfo partition(Admin admin) {
        return ClusterProcesses.describe(admin, TOPIC).partitions().getFirst();
    }

    private void stopClients(List<Future<?>> racing) throws Exception {
        isRunning = false;
        programs.get("js").getOutputStream().close();
        programs.get("py").getOutputStream().close();
        for (String program : List.of("js", "py")) {
            assertThat(programs.get(program).waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .as(errors(program))
                    .isTrue();
            assertThat(programs.get(program).exitValue()).as(errors(program)).isZero();
        }
        for (Future<?> service : racing) {
            service.get();
        }
    }

    /** Returns the messages of each stream, as a stock Kafka consumer reads them. */
    private static Map<String, List<String>> consume(ClusterProcesses cluster) {
        return cluster.clients().readAll(TOPIC, 1).stream()
                .filter(record -> !record.value().isEmpty())
                .collect(groupingBy(ConsumerRecord::key, mapping(ConsumerRecord::value, toList())));
    }

    private void assertFollowed(String writer, String reader, List<String> stored) throws IOException {
        List<String> numbers = stored.subList(0, stored.indexOf(END));
        List<String> read = lines(reader, "read");
        assertThat(read.subList(0, read.indexOf(END))).isEqualTo(numbers);
        assertThat(numbers.stream().map(Long::parseLong).toList()).isSorted().doesNotHaveDuplicates();
        assertThat(numbers).containsAll(lines(writer, "acked"));
    }

    private void assertCounted(List<String> stored) throws IOException {
        for (int i = 0; i < stored.size(); i++) {
            assertThat(new JsonObject(stored.get(i)).getLong("count")).isEqualTo(i + 1);
        }
        List<String> acked = acknowledgedUpdates();
        assertThat(stored.stream().map(StreamKillsIT::describe).toList())
                .containsAll(acked)
                .hasSizeBetween(
                        acked.size(), acked.size() + lines("js", "unknown").size());
        assertThat(writers(acked)).hasSize(WRITERS);
    }

    private List<String> acknowledgedUpdates() throws IOException {
        return Stream.concat(counted.stream(), lines("js", "counted").stream()).toList();
    }

    private static Stream<String> writers(List<String> updates) {
        return updates.stream().map(it -> it.split(" ", 2)[0]).distinct();
    }

    private static String describe(String update) {
        JsonObject json = new JsonObject(update);
        return json.getString("by") + " " + json.getLong("count");
    }

    private Process launch(String name, String... command) throws IOException {
        Process process = new ProcessBuilder(command)
                .redirectOutput(dir.resolve(name + ".out").toFile())
                .redirectError(dir.resolve(name + ".err").toFile())
                .start();
        programs.put(name, process);
        return process;
    }

    /** Returns the text after the event's name, in each line of a program that reports this event. */
    private List<String> lines(String program, String event) throws IOException {
        return Files.readAllLines(dir.resolve(program + ".out")).stream()
                .filter(line -> line.startsWith(event + " "))
                .map(line -> line.substring(event.length() + 1))
                .toList();
    }

    private String errors(String program) throws IOException {
        List<String> all = Files.readAllLines(dir.resolve(program + ".err"));
        return String.join("\n", all.subList(Math.max(0, all.size() - 20), all.size()))
                .replace("%", "%%");
    }
}
