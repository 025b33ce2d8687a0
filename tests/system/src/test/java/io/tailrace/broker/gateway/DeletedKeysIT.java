// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.client.RecordFormat.strings;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.ClusterProcesses.Place;
import io.tailrace.broker.FakeTime;
import io.tailrace.broker.StockClients;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.LiveTable;
import io.tailrace.client.TailraceClient;
import io.tailrace.gateway.lookup.Partitioner;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.tailrace.support.LiveFiles;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Deletes keys in a cluster, and starts it again a day later, when their tombstones expire. The nodes only check their logs
 * more often than by default.
 */
@Tag("cluster")
@Timeout(600)
@EnabledOnOs(OS.LINUX)
final class DeletedKeysIT {

    private static final int NODES = 3;
    private static final int PARTITIONS = 3;
    private static final List<String> KEYS =
            IntStream.range(0, 20).mapToObj(Integer::toString).toList();

    /** A record that is this much later than its segment's first one rolls the segment. */
    private static final long ROUND_MS = Duration.ofDays(8).toMillis();

    /** Partitions are added between the values and the tombstones. */
    private static final String GROWN = "grown";

    /** librdkafka's partitioner places the values, and Java's the tombstones. Each partition is on another node. */
    private static final String MIXED = "mixed";

    /** Like {@link #MIXED}, but with its own {@code delete.retention.ms}. */
    private static final String CHOSEN = "chosen";

    private static final String ORDINARY = "ordinary";
    private static final List<String> TOPICS = List.of(GROWN, MIXED, CHOSEN, ORDINARY);

    private static final String SECRET = "Zq8kP2vX5mW9";

    @TempDir
    Path dir;

    private final long firstMs = System.currentTimeMillis() - 4 * ROUND_MS;
    private final List<Integer> httpPorts = new ArrayList<>();
    private ClusterProcesses cluster;

    @BeforeEach
    void start() throws IOException {
        List<Place> places = new ArrayList<>();
        for (Place it : ClusterProcesses.onLoopback(dir, NODES)) {
            places.add(new Place(
                    it.host(), it.kafkaPort(), it.clusterPort(), it.data(), FakeTime.prefix(dir.resolve("clock"))));
            httpPorts.add(FreePorts.one());
        }
        cluster = new ClusterProcesses(dir, places);
        startAfter(0);
    }

    private void startAfter(int hours) throws IOException {
        Files.writeString(dir.resolve("clock"), "+" + hours + "h\n");
        for (int node = 1; node <= NODES; node++) {
            cluster.start(
                    node,
                    "http.port",
                    httpPorts.get(node - 1).toString(),
                    "log.cleaner.backoff.ms",
                    "500",
                    "log.retention.check.interval.ms",
                    "1000",
                    "log.segment.delete.delay.ms",
                    "0");
        }
        cluster.awaitServing();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** One test has both subjects, because each mostly waits for the nodes. */
    @Test
    void deletedKeysStayDeletedAndAnErasedRowLeavesEveryFile() throws Exception {
        writeAndEraseARow();
        writeAndDeleteKeys();
        compact(1);
        cluster.stopTogether(1, 2, 3).get();
        startAfter(25);
        compact(2);

        assertThat(tombstones(ORDINARY)).isEmpty();
        assertThat(tombstones(CHOSEN)).isEmpty();
        assertThat(pageRows(CHOSEN)).containsAll(misplaced(Partitioner.LIBRDKAFKA, PARTITIONS));
        assertThat(lookUp(CHOSEN, misplaced(Partitioner.LIBRDKAFKA, PARTITIONS).getFirst()))
                .contains("deleted");
        assertStayDeleted(GROWN, misplaced(Partitioner.JAVA, 2));
        assertStayDeleted(MIXED, misplaced(Partitioner.LIBRDKAFKA, PARTITIONS));
        cluster.eventually(
                Duration.ofMinutes(3), () -> assertThat(filesWith(SECRET)).isEmpty());
    }

    private void writeAndEraseARow() throws Exception {
        Map<String, String> view = new HashMap<>(viewOf("people"));
        view.put(ViewDefinition.COLUMNS, "id,name");
        view.put("max.compaction.lag.ms", "3000");
        create(
                new NewTopic("people", 1, (short) NODES)
                        .configs(Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "3000")),
                new NewTopic("people.view", 1, (short) NODES).configs(view));
        // The first write makes each shard create its journal.
        send(List.of(new ProducerRecord<>("people", "1", row("1", "kept"))));
        cluster.eventually(() -> assertThat(viewRows("people.view")).containsExactly("a/1"));
        send(List.of(new ProducerRecord<>("people", "2", row("2", SECRET))));
        cluster.eventually(() -> assertThat(filesWith(SECRET))
                .filteredOn(it -> it.toString().contains("stores/"))
                .hasSizeGreaterThanOrEqualTo(NODES));
        send(List.of(new ProducerRecord<>("people", "2", null)));
    }

    private void writeAndDeleteKeys() throws Exception {
        Map<String, String> compact = Map.of("cleanup.policy", "compact");
        create(
                new NewTopic(GROWN, 2, (short) NODES).configs(compact),
                new NewTopic(ORDINARY, PARTITIONS, (short) NODES).configs(compact),
                new NewTopic(MIXED, Map.of(0, List.of(1), 1, List.of(2), 2, List.of(3))).configs(compact),
                new NewTopic(CHOSEN, PARTITIONS, (short) 1)
                        .configs(Map.of("cleanup.policy", "compact", "delete.retention.ms", "86400000")));
        List<ProducerRecord<String, String>> values = new ArrayList<>();
        List<ProducerRecord<String, String>> tombstones = new ArrayList<>();
        for (String topic : TOPICS) {
            for (String key : KEYS) {
                Partitioner first =
                        topic.equals(MIXED) || topic.equals(CHOSEN) ? Partitioner.LIBRDKAFKA : Partitioner.JAVA;
                int partition = first.partition(key.getBytes(UTF_8), topic.equals(GROWN) ? 2 : PARTITIONS);
                values.add(new ProducerRecord<>(topic, partition, firstMs, key, row(key, "deleted")));
                tombstones.add(new ProducerRecord<>(topic, home(key), firstMs + 1, key, (String) null));
            }
        }
        send(values);
        try (Admin admin = cluster.admin()) {
            admin.createPartitions(Map.of(GROWN, NewPartitions.increaseTo(PARTITIONS)))
                    .all()
                    .get();
        }
        send(tombstones);
    }

    /** Makes every replica of every partition run one pass, and waits until a value that it replaces has left their segments. */
    private void compact(int round) throws Exception {
        String replaced = "replaced in round " + round;
        long sealedMs = firstMs + (round - 1) * ROUND_MS + 2;
        String filler = "x".repeat(5000 * round);
        fill(sealedMs, replaced + filler);
        fill(sealedMs, filler);
        awaitReplicas();
        fill(sealedMs + ROUND_MS, "rolls the segment");
        cluster.eventually(() -> assertThat(filesWith(replaced))
                .filteredOn(it -> it.toString().endsWith(".log"))
                .isEmpty());
    }

    private void awaitReplicas() {
        try (Admin admin = cluster.admin()) {
            cluster.eventually(() -> TOPICS.forEach(
                    topic -> assertThat(ClusterProcesses.describe(admin, topic).partitions())
                            .allMatch(it -> it.leader() != null
                                    && it.isr().size() == it.replicas().size())));
        }
    }

    /** Writes one key that is never deleted to each partition. */
    private void fill(long timestampMs, String name) throws Exception {
        List<ProducerRecord<String, String>> records = new ArrayList<>();
        TOPICS.forEach(topic -> keptKeys()
                .forEach(key -> records.add(new ProducerRecord<>(topic, home(key), timestampMs, key, row(key, name)))));
        send(records);
    }

    private static List<String> keptKeys() {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> IntStream.range(100, 200)
                        .mapToObj(Integer::toString)
                        .filter(key -> home(key) == partition)
                        .findFirst()
                        .orElseThrow())
                .toList();
    }

    private static int home(String key) {
        return Partitioner.JAVA.partition(key.getBytes(UTF_8), PARTITIONS);
    }

    /** Returns the keys whose values are in another partition than their tombstones. */
    private static List<String> misplaced(Partitioner partitioner, int partitions) {
        return KEYS.stream()
                .filter(key -> partitioner.partition(key.getBytes(UTF_8), partitions) != home(key))
                .toList();
    }

    private void assertStayDeleted(String topic, List<String> misplaced) throws Exception {
        assertThat(pageRows(topic)).as(topic).containsExactlyInAnyOrderElementsOf(keptKeys());
        assertThat(javaRows(topic)).as(topic).containsExactlyInAnyOrderElementsOf(keptKeys());
        for (String key : misplaced) {
            assertThat(lookUp(topic, key)).doesNotContain("deleted");
        }
        assertThat(tombstones(topic))
                .as("only the tombstones of %s that hide a value", topic)
                .isNotEmpty()
                .containsExactlyInAnyOrderElementsOf(misplaced);
        create(new NewTopic(topic + ".view", Optional.empty(), Optional.empty()).configs(viewOf(topic)));
        cluster.eventually(() -> assertThat(viewRows(topic + ".view"))
                .containsExactlyInAnyOrderElementsOf(
                        keptKeys().stream().map(key -> "a/" + key).toList()));
    }

    private static Map<String, String> viewOf(String source) {
        return Map.of(ViewDefinition.SOURCE, source, ViewDefinition.BY, "tenant", ViewDefinition.COLUMNS, "id");
    }

    private static String row(String id, String name) {
        return JsonObject.of("id", Integer.parseInt(id), "tenant", "a", "name", name)
                .encode();
    }

    private List<String> tombstones(String topic) {
        return cluster.clients().readAll(topic, PARTITIONS, "fetch.max.wait.ms", "10").stream()
                .filter(it -> it.value() == null)
                .map(ConsumerRecord::key)
                .toList();
    }

    private Set<String> viewRows(String view) {
        Map<String, String> rows = new HashMap<>();
        cluster.clients()
                .readAll(view, 1, "fetch.max.wait.ms", "10")
                .forEach(record -> rows.compute(record.key(), (key, old) -> record.value()));
        return rows.keySet();
    }

    private Set<String> pageRows(String topic) throws InterruptedException {
        Socket socket = Socket.open(Http.CLIENT, URI.create("ws://127.0.0.1:" + httpPorts.getFirst() + "/v1/socket"));
        TokenIssuer.send(socket, "{'type':'hello'}");
        try (TableClient page = new TableClient(socket, "'topic':'" + topic + "'")) {
            return page.awaitState("live").keySet();
        }
    }

    private Set<String> javaRows(String topic) {
        Vertx vertx = Vertx.vertx();
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of(cluster.bootstrap()));
        try (LiveTable<String, String> table =
                client.consumer(strings(), strings()).table(topic)) {
            table.ready().await().indefinitely();
            return table.toMap().keySet();
        } finally {
            client.close().await().indefinitely();
            BrokerFixture.await(vertx.close());
        }
    }

    /** Returns the newest record of a key as JSON. A search may end before it has found one, while the indexes are built. */
    private String lookUp(String topic, String key) {
        String url = "http://127.0.0.1:" + httpPorts.getLast() + "/v1/topics/" + topic + "/search";
        JsonObject search = JsonObject.of("filter", JsonObject.of("key", key), "order", "newest", "limit", 1);
        return Eventually.await()
                .until(
                        () -> new JsonObject(Http.post(url, search.encode()).body()),
                        found -> !found.getJsonArray("records").isEmpty()
                                && found.getJsonArray("unread").isEmpty())
                .getJsonArray("records")
                .getJsonObject(0)
                .encode();
    }

    private List<Path> filesWith(String text) throws IOException {
        List<Path> files = new ArrayList<>();
        for (int node = 1; node <= NODES; node++) {
            files.addAll(LiveFiles.containing(cluster.data(node), text));
        }
        return files;
    }

    private void create(NewTopic... topics) throws Exception {
        try (Admin admin = cluster.admin()) {
            StockClients.createTopics(admin, topics);
        }
    }

    private void send(List<ProducerRecord<String, String>> records) throws Exception {
        try (KafkaProducer<String, String> producer = cluster.clients().textProducer()) {
            for (Future<?> sent : records.stream().map(producer::send).toList()) {
                sent.get();
            }
        }
    }
}
