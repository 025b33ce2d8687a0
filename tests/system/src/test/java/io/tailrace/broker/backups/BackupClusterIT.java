// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backups;

import static io.tailrace.broker.StockClients.committed;
import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.broker.backups.Backups.record;
import static io.tailrace.broker.backups.Backups.records;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.transaction.OneEpochProducer;
import io.tailrace.support.Eventually;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes are backed up under transactions of both protocols, while their controller stops. {@code -Dtailrace.full=true} restores more
 * points.
 */
@Tag("cluster")
final class BackupClusterIT {

    private static final int RESTORES = TestOptions.size(2, 100);
    private static final List<String> WRITERS = List.of("own-epochs", "one-epoch");
    private static final List<TopicPartition> LEDGER = IntStream.range(0, 3)
            .mapToObj(it -> new TopicPartition("ledger", it))
            .toList();
    private static final TopicPartition INPUT = LEDGER.getFirst();
    private static final TopicPartition LONELY = new TopicPartition("lonely", 0);

    @TempDir
    private Path dir;

    private final AtomicBoolean goesOn = new AtomicBoolean(true);
    private final Map<String, Integer> commits = new ConcurrentHashMap<>();

    @Test
    void everyPointHasWholeTransactionsAndTheClusterReturns() throws Exception {
        Backups backups = new Backups(dir.resolve("backup"));
        List<Instant> points = backUpUnderLoad(backups);

        for (int i = 0; i < RESTORES; i++) {
            Instant point = points.get(i * points.size() / RESTORES);
            Path data = dir.resolve("alone" + i);
            assertThat(backups.restore(data, "--at", point.toString())).contains("Restored node 1");
            try (BrokerFixture node = BrokerFixture.start(data)) {
                assertThat(check(node)).as("at %s", point).isPositive();
            }
        }

        Backups again = new Backups(dir.resolve("again"));
        List<String[]> nodes = nodes().stream().map(again::settings).toList();
        for (int node = 2; node <= 3; node++) { // node 1 is forgotten, and must not empty its partitions
            Stream<String> overrides =
                    IntStream.range(0, nodes.getFirst().length / 2).boxed().flatMap(pairsOf(nodes.get(node - 1)));
            assertThat(backups.restore(dir.resolve("new" + node), overrides.toArray(String[]::new)))
                    .contains("Restored node " + node, "--nodes 1,2,3");
        }
        List<BrokerFixture> cluster = new ArrayList<>(start("new", nodes.subList(1, 3), 2));
        try (Admin admin = cluster.getFirst().admin()) {
            cluster.addAll(start("new", nodes.subList(0, 1), 1));
            Eventually.await().untilAsserted(() -> assertThat(
                            ClusterProcesses.describe(admin, "ledger").partitions())
                    .allMatch(it -> it.isr().size() == 3));
            assertThat(check(cluster.getFirst())).isEqualTo(commits.get(WRITERS.get(0)) + commits.get(WRITERS.get(1)));
            loseTheOnlyReplica(cluster, admin, again);
        } finally {
            together(cluster.stream().<Runnable>map(it -> it::close).toList());
        }

        assertThat(again.restore(dir.resolve("lagging"))).contains("lonely-0 had no leader", "Restored node 1");
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("lagging"));
                Admin admin = node.admin()) {
            assertThat(records(node, LONELY)).containsExactly("0:k=saved");
            assertThat(records(node, INPUT).getLast()).endsWith("k=later");
            assertThat(position(admin, "ahead").offset()).isEqualTo(1);
        }
    }

    @Test
    void aPartitionWithoutALeaderDoesNotStopThePointsOfAClusterWithTransactions() throws Exception {
        Backups backups = new Backups(dir.resolve("backup"));
        AtomicReference<Instant> point = new AtomicReference<>();
        String[] impatient = {"backup.partition.wait.ms", "0"};
        List<BrokerFixture> cluster = new ArrayList<>(start(
                "old",
                nodes().stream()
                        .map(own -> backups.settings(Stream.concat(Stream.of(own), Stream.of(impatient))
                                .toArray(String[]::new)))
                        .toList(),
                1));
        try (Admin admin = cluster.getFirst().admin();
                KafkaProducer<byte[], byte[]> producer = cluster.getFirst().producer("transactional.id", "pay")) {
            Eventually.await().until(() -> admin.describeCluster().nodes().get().size() == 3);
            createTopics(
                    admin,
                    new NewTopic(LONELY.topic(), Map.of(0, List.of(3))),
                    new NewTopic(INPUT.topic(), Map.of(0, List.of(1))));
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(record(LONELY, "k", "split")).get();
            producer.send(record(INPUT, "k", "split")).get();
            awaitWholePoint(backups);
            cluster.removeLast().close();
            producer.commitTransaction(); // its marker can never reach the lonely partition
            try (KafkaProducer<byte[], byte[]> plain = cluster.getFirst().producer()) {
                plain.send(record(INPUT, "k", "later")).get();
            }
            Backups.awaitStatus(cluster.getFirst(), "Problem: ", "(lonely-0 has no leader)", "exit 1");
            Eventually.await().untilAsserted(() -> {
                point.set(backups.awaitPoint());
                assertThat(backups.restore(
                                dir.resolve("unused"),
                                "--dry-run",
                                "--at",
                                point.get().toString()))
                        .contains("lonely-0 had no leader"); // and no other partition
            });
        } finally {
            together(cluster.stream().<Runnable>map(it -> it::close).toList());
        }

        String at = point.get().toString();
        assertThat(backups.restore(dir.resolve("new"), "--at", at))
                .contains("failed: the point is partial", "--partial", "last whole point with --at");
        assertThat(backups.restore(dir.resolve("new"), "--at", at, "--partial")).contains("Restored node 1");
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("new"))) {
            assertThat(values(records(node, INPUT), "k")).containsExactly("split", "later");
            assertThat(records(node, LONELY)).isEmpty();
        }
    }

    private void awaitWholePoint(Backups backups) {
        Eventually.await().untilAsserted(() -> assertThat(backups.restore(
                        dir.resolve("unused"),
                        "--dry-run",
                        "--at",
                        backups.awaitPoint().toString()))
                .contains("All records can be read"));
    }

    /** The restored cluster has had no transaction, so its points go on. A group has read more than the backup has. */
    private static void loseTheOnlyReplica(List<BrokerFixture> cluster, Admin admin, Backups backups) throws Exception {
        createTopics(admin, new NewTopic(LONELY.topic(), Map.of(0, List.of(1))));
        try (KafkaProducer<byte[], byte[]> producer = cluster.getFirst().producer()) {
            producer.send(record(LONELY, "k", "saved")).get();
            backups.awaitPoint();
            cluster.removeLast().close();
            producer.send(record(INPUT, "k", "later")).get();
        }
        admin.alterConsumerGroupOffsets("ahead", Map.of(LONELY, new OffsetAndMetadata(5)))
                .all()
                .get();
        backups.awaitPoint();
    }

    private static OffsetAndMetadata position(Admin admin, String group) throws Exception {
        return committed(admin, group).get(LONELY);
    }

    /** Returns the points that were made while transactions ran. */
    private List<Instant> backUpUnderLoad(Backups backups) throws Exception {
        List<BrokerFixture> cluster = new ArrayList<>(
                start("old", nodes().stream().map(backups::settings).toList(), 1));
        try (Admin admin = cluster.getFirst().admin();
                ExecutorService threads = Executors.newCachedThreadPool()) {
            createTopics(admin, new NewTopic("ledger", LEDGER.size(), (short) 3));
            int controller = admin.describeMetadataQuorum().quorumInfo().get().leaderId();
            BrokerFixture staying = cluster.get(controller % 3);
            List<CompletableFuture<Void>> writers = WRITERS.stream()
                    .map(name -> CompletableFuture.runAsync(() -> write(staying, name), threads))
                    .toList();
            Instant first;
            try {
                Eventually.await().until(() -> commits.size() == WRITERS.size());
                first = backups.awaitPoint();
                awaitPoints(backups, RESTORES / 2 + 10);
                assertThat(Backups.command(staying, "restore", "topic", "ledger", "--as", "copy"))
                        .contains("Restored copy");
                cluster.remove(controller - 1).close();
                awaitPoints(backups, RESTORES / 2 + 10);
                assertThat(Backups.command(staying, "restore", "topic", "ledger", "--as", "without-a-node"))
                        .contains("Restored without-a-node");
            } finally {
                goesOn.set(false);
            }
            List<Instant> points =
                    backups.points().stream().filter(first::isBefore).toList();
            writers.forEach(CompletableFuture::join);
            backups.awaitPoint();
            for (TopicPartition partition : LEDGER) {
                assertThat(records(staying, new TopicPartition("copy", partition.partition())))
                        .isNotEmpty()
                        .isSubsetOf(records(staying, partition));
            }
            return points;
        } finally {
            together(cluster.stream().<Runnable>map(it -> it::close).toList());
        }
    }

    private static void awaitPoints(Backups backups, int more) throws IOException {
        int wanted = backups.points().size() + more;
        Eventually.await().until(() -> backups.points().size() >= wanted);
    }

    /** Each transaction writes its number to all partitions, and commits the offset behind its first record. One in four is aborted. */
    private void write(BrokerFixture node, String name) {
        try (KafkaProducer<byte[], byte[]> producer = node.producer("transactional.id", name, "linger.ms", "0")) {
            (name.equals("one-epoch") ? OneEpochProducer.of(producer) : producer).initTransactions();
            for (int number = 0; goesOn.get(); number++) {
                String value = number % 4 == 3 ? "aborted" : Integer.toString(number);
                producer.beginTransaction();
                var sent = LEDGER.stream()
                        .map(it -> producer.send(record(it, name, value)))
                        .toList();
                OffsetAndMetadata behind =
                        new OffsetAndMetadata(sent.getFirst().get().offset() + 1, value);
                producer.sendOffsetsToTransaction(Map.of(INPUT, behind), group(name));
                if (value.equals("aborted")) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                    commits.merge(name, 1, Integer::sum);
                }
            }
        } catch (InterruptedException | ExecutionException failed) {
            throw new AssertionError(failed);
        }
    }

    @SuppressWarnings("removal") // a group without members has no other way
    private static ConsumerGroupMetadata group(String name) {
        return new ConsumerGroupMetadata(name);
    }

    /** Returns the number of committed transactions. */
    private static int check(BrokerFixture node) throws Exception {
        List<List<String>> partitions =
                LEDGER.stream().map(it -> records(node, it)).toList();
        try (Admin admin = node.admin()) {
            for (TopicPartition partition : LEDGER) {
                assertThat(admin.describeProducers(List.of(partition))
                                .partitionResult(partition)
                                .get()
                                .activeProducers())
                        .allMatch(it -> it.currentTransactionStartOffset().isEmpty());
            }
            for (String name : WRITERS) {
                List<String> values = values(partitions.getFirst(), name);
                assertThat(values).doesNotContain("aborted");
                assertThat(partitions)
                        .allSatisfy(it -> assertThat(values(it, name)).isEqualTo(values));
                OffsetAndMetadata committed = admin.listConsumerGroupOffsets(
                                name, new ListConsumerGroupOffsetsOptions().requireStable(true))
                        .partitionsToOffsetAndMetadata()
                        .get()
                        .get(INPUT);
                assertThat(partitions.getFirst())
                        .contains((committed.offset() - 1) + ":" + name + "=" + values.getLast());
            }
        }
        return partitions.getFirst().size();
    }

    private static List<String> values(List<String> records, String key) {
        return records.stream()
                .filter(it -> it.contains(":" + key + "="))
                .map(it -> it.substring(it.indexOf('=') + 1))
                .toList();
    }

    private static List<String[]> nodes() {
        List<String> addresses = Stream.generate(() -> "127.0.0.1:" + FreePorts.inARow(3))
                .limit(3)
                .toList();
        return IntStream.range(0, 3)
                .mapToObj(i -> new String[] {
                    "node.id",
                    Integer.toString(i + 1),
                    "listeners",
                    "PLAINTEXT://127.0.0.1:" + FreePorts.one(),
                    "cluster.listener",
                    addresses.get(i),
                    "cluster.secret",
                    Backups.SECRET,
                    "controller.quorum.bootstrap.servers",
                    String.join(",", addresses),
                    "controlled.shutdown.wait.ms",
                    "0"
                })
                .toList();
    }

    private static Function<Integer, Stream<String>> pairsOf(String[] settings) {
        return pair -> Stream.of("-o", settings[2 * pair] + "=" + settings[2 * pair + 1]);
    }

    private List<BrokerFixture> start(String prefix, List<String[]> nodes, int firstId) {
        BrokerFixture[] started = new BrokerFixture[nodes.size()];
        together(IntStream.range(0, started.length)
                .<Runnable>mapToObj(
                        i -> () -> started[i] = BrokerFixture.start(dir.resolve(prefix + (firstId + i)), nodes.get(i)))
                .toList());
        return List.of(started);
    }

    private static void together(List<Runnable> steps) {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            steps.stream()
                    .map(it -> CompletableFuture.runAsync(it, threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}
