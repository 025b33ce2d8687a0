// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static io.tailrace.broker.cluster.ZonedCluster.subscribe;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Multi;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.gateway.Socket;
import io.tailrace.client.Consumer;
import io.tailrace.client.KafkaProperties;
import io.tailrace.client.Membership;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.Http;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Four nodes in the racks a, b, c and c, with follower reads and rack-aware assignment. */
@Timeout(300)
@Tag("cluster")
@RunsAlone
final class ZonesIT {

    private static final int RECORD_BYTES = 10_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(120);
    private static final List<String> RACKS = List.of("a", "b", "c");

    @TempDir
    static Path dir;

    private static ZonedCluster cluster;
    private static Vertx vertx;

    private final List<TailraceClient> clients = new ArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private int written;

    @BeforeAll
    static void start() throws Exception {
        vertx = Vertx.vertx();
        cluster = new ZonedCluster(dir, "abcc", true);
        cluster.awaitNodes();
    }

    @AfterEach
    void closeClients() {
        List<Throwable> beforeClose = List.copyOf(failures);
        clients.forEach(client -> client.close().await().atMost(TIMEOUT));
        assertThat(beforeClose).isEmpty();
    }

    @AfterAll
    static void stop() {
        cluster.close();
        vertx.close().await();
    }

    @Test
    void pagesReadInTheirRack() throws Exception {
        cluster.create(new NewTopic("near", Map.of(0, List.of(1, 2, 3))));
        TailraceClient producer = client("a", false);
        write(producer, "near", 1);
        try (Socket onReplica = cluster.page(3);
                Socket besideReplica = cluster.page(4)) {
            for (Socket page : List.of(onReplica, besideReplica)) {
                subscribe(page, "near", "earliest", 1_000);
                page.values(1);
            }
            // The first record may have come from the leader, before the follower knew that it was committed.
            write(producer, "near", 1);
            onReplica.values(1);
            besideReplica.values(1);
            long gateway = cluster.crossRackBytes("gateway");
            long replication = cluster.crossRackBytes("replication");
            write(producer, "near", 50);
            onReplica.values(50);
            besideReplica.values(50);
            assertThat(Http.get(cluster.web(4) + "/v1/topics/near/records?last=20")
                            .statusCode())
                    .isEqualTo(200);
            assertThat(cluster.crossRackBytes("gateway")).isEqualTo(gateway);
            assertThat(cluster.crossRackBytes("replication") - replication).isGreaterThan(2 * 50 * RECORD_BYTES);

            assertThat(Http.post(
                                    cluster.web(3) + "/v1/topics/near/records",
                                    JsonObject.of("value", value(0)).encode())
                            .statusCode())
                    .isEqualTo(200);
            assertThat(cluster.crossRackBytes("gateway") - gateway).isGreaterThan(RECORD_BYTES);
        }
        cluster.nodes.eventually(
                () -> assertThat(Http.get(cluster.web(1) + "/v1/admin/traffic").body())
                        .containsPattern("\"cause\":\"replication\",\"bytes\":[1-9]"));
    }

    /** Node 3 is paused until it has left the ISR, and a throttle keeps it behind afterwards. */
    @Test
    void readersSeeNoGapAndNoRepeatWhileAFollowerLags() throws Exception {
        cluster.create(new NewTopic("lag", Map.of(0, List.of(1, 2, 3)))
                .configs(Map.of("leader.replication.throttled.replicas", "*")));
        throttle(AlterConfigOp.OpType.SET);
        TailraceClient producer = client("a", false);
        write(producer, "lag", 10);
        List<Integer> consumed = read(client("c", false), "lag");
        Page moving = new Page();
        Page staying = new Page();
        try (Socket besideFollower = cluster.page(4);
                Socket onFollower = cluster.page(3)) {
            subscribe(besideFollower, "lag", "earliest", 1_000);
            staying.receive(besideFollower, 10);
            moving.visit(3, 10);
            cluster.nodes.eventually(() -> assertThat(consumed).hasSize(10));

            cluster.nodes.pause(3);
            try {
                write(producer, "lag", 490);
                staying.receive(besideFollower, 490);
                moving.visit(1, 450);
                // The node finds this frame when it resumes, while it still takes itself for in sync.
                subscribe(onFollower, "lag", moving.from, 10);
            } finally {
                cluster.nodes.resume(3);
            }
            moving.receive(onFollower, 10);
            for (int node : List.of(4, 2, 3, 1, 3, 4)) {
                write(producer, "lag", 5);
                moving.visit(node, 10);
            }
            cluster.nodes.eventually(() -> assertThat(consumed).hasSize(written));
            assertThat(storedBytes(3, "lag")).isLessThan(450L * RECORD_BYTES);

            throttle(AlterConfigOp.OpType.DELETE);
            cluster.nodes.eventually(
                    () -> assertThat(partitions("lag").getFirst().isr()).hasSize(3));
            write(producer, "lag", 10);
            moving.visit(3, 10);
            staying.receive(besideFollower, 40);
        }
        List<Integer> all = IntStream.range(0, written).boxed().toList();
        assertThat(moving.seen).isEqualTo(all);
        assertThat(staying.seen).isEqualTo(all);
        cluster.nodes.eventually(() -> assertThat(consumed).isEqualTo(all));
    }

    @Test
    void theReactiveClientWritesAndReadsInItsRack() throws Exception {
        cluster.create(new NewTopic("reactive", Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2))));
        long produced = cluster.crossRackBytes("producer");
        long fetched = cluster.crossRackBytes("consumer");
        TailraceClient aware = client("b", true);
        for (int i = 0; i < 20; i++) {
            write(aware, "reactive", 1);
        }
        List<Integer> consumed = read(client("c", false), "reactive");
        cluster.nodes.eventually(() -> assertThat(consumed).hasSize(20));
        assertThat(cluster.crossRackBytes("producer")).isEqualTo(produced);
        assertThat(cluster.crossRackBytes("consumer")).isEqualTo(fetched);

        write(client("elsewhere", true), "reactive", 5);
        List<Integer> remote = read(client("elsewhere", false), "reactive");
        cluster.nodes.eventually(() -> assertThat(remote).hasSize(25));
        assertThat(cluster.crossRackBytes("producer") - produced).isGreaterThan(5 * RECORD_BYTES);
        assertThat(cluster.crossRackBytes("consumer") - fetched).isGreaterThan(25 * RECORD_BYTES);
    }

    @Test
    void membersGetThePartitionsOfTheirRackAndKeepThemInAFailover() throws Exception {
        cluster.create(new NewTopic(
                "jobs",
                Map.of(
                        0,
                        List.of(4, 1),
                        3,
                        List.of(4, 1),
                        1,
                        List.of(1, 2),
                        4,
                        List.of(1, 2),
                        2,
                        List.of(2, 3),
                        5,
                        List.of(2, 3))));
        Map<String, Set<TopicPartition>> owned = new ConcurrentHashMap<>();
        AtomicInteger changes = new AtomicInteger();
        for (String rack : RACKS) {
            Consumer<String, String> consumer = consumer(client(rack, false));
            consumer.join(Membership.of("workers", "jobs").onPartitions(now -> {
                        changes.incrementAndGet();
                        owned.put(rack, now);
                    }))
                    .subscribe()
                    .with(delivery -> delivery.acknowledge(), failures::add);
            consumer.share("sharers", "jobs").subscribe().with(record -> {}, failures::add);
        }
        Map<String, Set<TopicPartition>> local = Map.of("a", jobs(1, 4), "b", jobs(2, 5), "c", jobs(0, 3));
        List<TopicPartitionInfo> placed = partitions("jobs");
        cluster.nodes.eventually(() -> {
            assertThat(owned.values().stream().flatMap(Set::stream)).hasSize(6).doesNotHaveDuplicates();
            assertThat(owned).allSatisfy((rack, mine) -> assertThat(mine)
                    .hasSize(2)
                    .allMatch(it -> placed.get(it.partition()).replicas().stream()
                            .anyMatch(node -> rack.equals(cluster.rack(node.id())))));
        });
        cluster.nodes.eventually(() -> assertThat(shares()).isEqualTo(local));

        int before = changes.get();
        cluster.nodes.pause(2);
        try (Admin admin = cluster.nodes.admin(1)) {
            cluster.nodes.eventually(() -> assertThat(ClusterProcesses.describe(admin, "jobs")
                            .partitions()
                            .get(2)
                            .leader()
                            .id())
                    .isEqualTo(3));
        } finally {
            cluster.nodes.resume(2);
        }
        cluster.nodes.eventually(
                () -> assertThat(partitions("jobs")).allMatch(it -> it.isr().size() == 2));
        cluster.nodes.eventually(() -> assertThat(shares()).isEqualTo(local));
        assertThat(changes).hasValue(before);
    }

    @Test
    void leadersFollowTheTopicsRacks() throws Exception {
        cluster.create(new NewTopic("pinned", 4, (short) 3).configs(Map.of("leader.racks", "c,a")));
        assertThat(partitions("pinned")).extracting(it -> it.leader().id()).containsExactlyInAnyOrder(3, 3, 4, 4);
        alter(new ConfigResource(ConfigResource.Type.TOPIC, "pinned"), "leader.racks", "b", AlterConfigOp.OpType.SET);
        cluster.nodes.eventually(() -> assertThat(partitions("pinned"))
                .extracting(it -> it.leader().id())
                .containsOnly(2));
    }

    /** A page that resumes from its newest token. */
    private static final class Page {

        final List<Integer> seen = new ArrayList<>();
        Object from = "earliest";

        void visit(int node, int records) throws InterruptedException {
            try (Socket socket = cluster.page(node)) {
                subscribe(socket, "lag", from, records);
                receive(socket, records);
            }
        }

        void receive(Socket socket, int records) throws InterruptedException {
            for (int end = seen.size() + records; seen.size() < end; ) {
                JsonObject frame = socket.next("data", "gap", "error");
                assertThat(frame.getString("type")).as(frame::encode).isEqualTo("data");
                frame.getJsonArray("records").forEach(it -> seen.add(number(((JsonObject) it).getString("value"))));
                from = JsonObject.of("token", frame.getString("token"));
            }
        }
    }

    private TailraceClient client(String rack, boolean isPartitionerRackAware) {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                cluster.nodes.address(1),
                "client.id",
                rack,
                "client.rack",
                rack,
                "partitioner.rack.aware",
                isPartitionerRackAware,
                "batch.size",
                100_000,
                "request.timeout.ms",
                15_000);
        clients.add(TailraceClient.create(vertx, new KafkaProperties(properties).options()));
        return clients.getLast();
    }

    private void write(TailraceClient client, String topic, int records) {
        Multi<ProducerRecord<String, String>> all =
                Multi.createFrom().range(written, written + records).map(it -> new ProducerRecord<>(topic, value(it)));
        client.producer(new StringSerializer(), new StringSerializer())
                .sendAll(all)
                .await()
                .atMost(TIMEOUT);
        written += records;
    }

    private List<Integer> read(TailraceClient client, String topic) {
        List<Integer> numbers = new CopyOnWriteArrayList<>();
        consumer(client)
                .read(topic, Start.earliest())
                .subscribe()
                .with(record -> numbers.add(number(record.value())), failures::add);
        return numbers;
    }

    private static Consumer<String, String> consumer(TailraceClient client) {
        return client.consumer(new StringDeserializer(), new StringDeserializer());
    }

    private static String value(int number) {
        return number + " ".repeat(RECORD_BYTES);
    }

    private static int number(String value) {
        return Integer.parseInt(value.strip());
    }

    private static Set<TopicPartition> jobs(int first, int second) {
        return Set.of(new TopicPartition("jobs", first), new TopicPartition("jobs", second));
    }

    /** Returns the partitions of the share group's members by client id, which is their rack. */
    private static Map<String, Set<TopicPartition>> shares() throws Exception {
        Map<String, Set<TopicPartition>> shares = new ConcurrentHashMap<>();
        cluster.admin
                .describeShareGroups(List.of("sharers"))
                .all()
                .get(30, SECONDS)
                .values()
                .forEach(group -> group.members()
                        .forEach(it -> shares.put(it.clientId(), it.assignment().topicPartitions())));
        return shares;
    }

    private static List<TopicPartitionInfo> partitions(String topic) {
        return ClusterProcesses.describe(cluster.admin, topic).partitions();
    }

    private static long storedBytes(int node, String topic) throws Exception {
        return cluster.admin.describeLogDirs(List.of(node)).allDescriptions().get(60, SECONDS).values().stream()
                .flatMap(dirs -> dirs.values().stream())
                .mapToLong(it ->
                        it.replicaInfos().get(new TopicPartition(topic, 0)).size())
                .sum();
    }

    private static void throttle(AlterConfigOp.OpType how) throws Exception {
        alter(new ConfigResource(ConfigResource.Type.BROKER, "1"), "leader.replication.throttled.rate", "1000", how);
    }

    private static void alter(ConfigResource resource, String key, String value, AlterConfigOp.OpType how)
            throws Exception {
        cluster.admin
                .incrementalAlterConfigs(Map.of(resource, List.of(new AlterConfigOp(new ConfigEntry(key, value), how))))
                .all()
                .get(60, SECONDS);
    }
}
