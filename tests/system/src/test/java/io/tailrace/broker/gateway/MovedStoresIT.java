// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.ClusterProcesses.Place;
import io.tailrace.broker.StockClients;
import io.tailrace.client.Schedules;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves the only replica of a view and of a scheduling topic to another node. Small stores are built too fast to observe, so the test
 * prevents their build until it has seen the move wait. With {@code tailrace.full}, each has a million rows, and the new leader must
 * have done most of its work before it leads.
 *
 * <p>It prints what a page and a consumer notice of these moves, and of changes of leader between replicas that have their stores. The
 * first of these goes to a node that has never led either, because a JVM is slow in its first use of any code.
 */
@Tag("cluster")
@Timeout(1_800)
final class MovedStoresIT {

    private static final int ROWS = TestOptions.size(12_000, 1_000_000);
    private static final List<String> STORED = List.of("tickets", "timers");
    private static final int TENANTS = 1_000;
    private static final Duration PATIENCE = Duration.ofMinutes(TestOptions.size(2, 10));

    private final int port = FreePorts.one();
    private int probedTenant = TENANTS;
    private int deliveries;

    @Test
    void theNewLeaderHasBuiltItsStoresBeforeItLeads(@TempDir Path dir) throws Throwable {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, places(dir))) {
            cluster.start(1, "http.port", Integer.toString(port), "http.authentication", "none");
            cluster.start(2);
            cluster.start(3);
            cluster.awaitServing();
            try (Admin admin = cluster.admin();
                    KafkaProducer<String, String> producer =
                            cluster.clients().stringProducer("batch.size", "200000", "compression.type", "lz4")) {
                Map<Integer, List<Integer>> first = Map.of(0, List.of(1));
                StockClients.createTopics(admin, new NewTopic("source", first), new NewTopic("orders", first));
                StockClients.createTopics(
                        admin,
                        new NewTopic("timers", first).configs(Map.of("schedule.target", "orders")),
                        new NewTopic("tickets", first)
                                .configs(Map.of("view.source", "source", "view.by", "tenant", "view.columns", "n")));
                Instant later = Instant.now().plus(Duration.ofDays(1));
                for (int id = 0; id < ROWS; id++) {
                    String row = "{\"tenant\":" + id % TENANTS + ",\"n\":" + id + "}";
                    var unused = producer.send(new ProducerRecord<>("source", "" + id, row));
                    unused = producer.send(Schedules.at(later, new ProducerRecord<>("timers", "" + id, row)));
                }
                producer.flush();
                Eventually.await().atMost(PATIENCE).untilAsserted(this::openTable);
                deliver(cluster, producer);

                measure(cluster, producer, "the moves", () -> {
                    move(cluster, admin, "tickets", "view", this::openTable);
                    move(cluster, admin, "timers", "schedules", () -> deliver(cluster, producer));
                });
                STORED.forEach(topic -> reassign(admin, topic, 2, 3));
                if (TestOptions.isFull()) {
                    awaitIdle(cluster, 3);
                }
                measure(
                        cluster,
                        producer,
                        "a first change of leader",
                        () -> STORED.forEach(topic -> lead(admin, topic, 3, 2)));
                measure(
                        cluster,
                        producer,
                        "a later change of leader",
                        () -> STORED.forEach(topic -> lead(admin, topic, 2, 3)));
            }
        }
    }

    /** Keeps a build off the core of the node that serves, as on a machine of its own. */
    private static List<Place> places(Path dir) throws IOException {
        List<Place> places = ClusterProcesses.onLoopback(dir, 3);
        return !TestOptions.isFull()
                ? places
                : places.stream()
                        .map(it -> new Place(
                                it.host(),
                                it.kafkaPort(),
                                it.clusterPort(),
                                it.data(),
                                List.of("taskset", "--cpu-list", it.equals(places.getFirst()) ? "0" : "1")))
                        .toList();
    }

    /** No request shows a follower's store, so this waits until the node has used little CPU for a second. */
    private static void awaitIdle(ClusterProcesses cluster, int node) {
        Eventually.await().atMost(PATIENCE).until(() -> {
            Duration before = cluster.cpu(node);
            Thread.sleep(1_000);
            return cluster.cpu(node).minus(before).toMillis() < 150;
        });
    }

    private void measure(
            ClusterProcesses cluster, KafkaProducer<String, String> producer, String what, ThrowingRunnable change)
            throws Throwable {
        try (Socket socket = connect();
                StoreProbe probe = new StoreProbe(socket, producer, probedTenant++)) {
            change.run();
            StoreProbe.Worst worst = probe.end(cluster.clients(), PATIENCE);
            System.out.printf(
                    "%s, %d rows: a table was partial for at most %d ms, its changes took at most %d ms, and schedules were at most %d ms late%n",
                    what, ROWS, worst.partialMs(), worst.changeMs(), worst.latenessMs());
            if (TestOptions.isFull()) {
                assertThat(worst.partialMs()).as("partial during " + what).isZero();
            }
        }
    }

    private static void reassign(Admin admin, String topic, Integer... replicas) {
        Eventually.eventually(() -> admin.alterPartitionReassignments(Map.of(
                        new TopicPartition(topic, 0), Optional.of(new NewPartitionReassignment(List.of(replicas)))))
                .all()
                .get());
    }

    /** Lets the first replica lead. The election is refused until that has its store. */
    private static void lead(Admin admin, String topic, int leader, int follower) {
        reassign(admin, topic, leader, follower);
        Eventually.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(100)).until(() -> {
            admin.electLeaders(ElectionType.PREFERRED, Set.of(new TopicPartition(topic, 0)))
                    .partitions()
                    .get();
            return leads(admin, topic, leader);
        });
    }

    private static boolean leads(Admin admin, String topic, int node) throws Exception {
        return ClusterProcesses.describe(admin, topic).partitions().stream()
                .allMatch(it -> it.leader() != null && it.leader().id() == node);
    }

    private Socket connect() {
        Socket socket = Socket.open(Http.CLIENT, URI.create("ws://127.0.0.1:" + port + "/v1/socket"));
        socket.send("{\"type\":\"hello\"}");
        return socket;
    }

    private static void move(
            ClusterProcesses cluster, Admin admin, String topic, String storeKind, ThrowingRunnable use)
            throws Throwable {
        Duration atStart = cluster.cpu(2);
        if (TestOptions.isFull()) {
            reassign(admin, topic, 2);
        } else {
            reassignWhileTheStoreIsBlocked(cluster, admin, topic, storeKind, use);
        }
        // This ends long before the wait for a store times out, so the node must have reported its store.
        Eventually.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(100)).until(() -> leads(admin, topic, 2));
        Duration atChange = cluster.cpu(2);
        Eventually.await().atMost(PATIENCE).untilAsserted(use);
        Duration before = atChange.minus(atStart);
        Duration after = cluster.cpu(2).minus(atChange);

        System.out.printf(
                "%s, %d rows: the new leader took %d ms of CPU before the change, and %d ms from then until it served%n",
                topic, ROWS, before.toMillis(), after.toMillis());
        if (TestOptions.isFull()) {
            assertThat(after).isLessThan(before.dividedBy(2));
        }
    }

    /** A file in the place of the store's directory keeps node 2 from building it. Node 1 must lead and serve until that file is gone. */
    private static void reassignWhileTheStoreIsBlocked(
            ClusterProcesses cluster, Admin admin, String topic, String storeKind, ThrowingRunnable use)
            throws Throwable {
        String witness = "witness-of-" + topic;
        StockClients.createTopics(
                admin, new NewTopic(witness, Map.of(0, List.of(1))).configs(Map.of("schedule.target", "orders")));
        Path stores = Files.createDirectories(cluster.data(2).resolve("stores"));
        Path obstacle = Files.createFile(stores.resolve(
                storeKind + "." + ClusterProcesses.describe(admin, topic).topicId() + ".0"));
        reassign(admin, topic, 2);
        cluster.eventually(() -> {
            assertThat(cluster.printed(2)).anyMatch(it -> it.contains("the store of " + topic + "-0 is failing"));
            assertThat(ClusterProcesses.describe(admin, topic)
                            .partitions()
                            .getFirst()
                            .isr())
                    .extracting(Node::id)
                    .contains(2);
        });

        // This move ends only when the controller has acted on a later report of node 2, which covers both stores.
        reassign(admin, witness, 2);
        Eventually.until(() -> leads(admin, witness, 2));
        assertThat(leads(admin, topic, 1))
                .as("node 1 leads %s while node 2 has no store", topic)
                .isTrue();
        use.run();
        assertThat(leads(admin, topic, 1))
                .as("node 1 still leads %s after it has served", topic)
                .isTrue();
        Files.delete(obstacle);
    }

    /** Returns when a new table is live, and has the source's last row. */
    private void openTable() throws Exception {
        int tenant = TENANTS - 1;
        try (Socket socket = connect()) {
            ShownTable.of(
                            socket,
                            "tickets",
                            ",'filter':{'keyPrefix':'" + tenant + "/'},'orderBy':'-n','total':true,'limit':1")
                    .await("live", ROWS / TENANTS, List.of(tenant + "/" + (ROWS - 1)));
        }
    }

    /** Returns when a schedule that is due now has arrived. */
    private void deliver(ClusterProcesses cluster, KafkaProducer<String, String> producer) throws Exception {
        String key = "due" + deliveries++;
        producer.send(Schedules.at(Instant.now(), new ProducerRecord<>("timers", key, "due")))
                .get();
        Eventually.await().atMost(PATIENCE).until(() -> cluster.clients().readAll("orders", 1).stream()
                .anyMatch(it -> key.equals(it.key())));
    }
}
