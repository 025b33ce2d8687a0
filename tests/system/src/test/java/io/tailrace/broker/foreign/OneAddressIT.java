// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.relay.BalancedCluster;
import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.support.Http;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * The Java client, librdkafka and kafkajs each copy a topic in a group with transactions, by name and by port, behind HAProxy
 * with round robin. The cluster grows, shrinks, and loses relaying nodes. A client that ends with an error is started again,
 * as a service would be. It needs haproxy and unshare; {@code -Dtailrace.full=true} is the full size.
 */
@Tag("foreign-clients")
@Timeout(3600)
@RunsAlone
final class OneAddressIT {

    private static final int KILLS = TestOptions.size(1, 20);
    private static final int PARTITIONS = 3;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path dir;

    private final Map<String, List<String>> commands = new TreeMap<>();
    private final Map<String, Process> running = new HashMap<>();
    private final Map<String, Integer> starts = new TreeMap<>();
    private BalancedCluster cluster;
    private Admin admin;
    private KafkaProducer<String, String> producer;
    private int written;

    @Test
    void stockClientsLoseAndRepeatNothingBehindOneAddress() throws Exception {
        ForeignTools.installKafkajs(dir, "copier.js");
        ForeignTools.installLibrdkafka(dir);
        try (BalancedCluster balanced = new BalancedCluster(dir);
                Admin direct = balanced.nodes.admin(1, 2, 3);
                KafkaProducer<String, String> writer = new KafkaProducer<>(
                        Map.of("bootstrap.servers", balanced.nodes.bootstrap()),
                        new StringSerializer(),
                        new StringSerializer())) {
            cluster = balanced;
            admin = direct;
            producer = writer;
            cluster.start(1, 2, 3);
            cluster.awaitNodes(admin, 3);
            defineClients();
            admin.createTopics(topics().map(it -> new NewTopic(it, PARTITIONS, (short) 3))
                            .toList())
                    .all()
                    .get();
            awaitCopies("three nodes");
            grow();
            shrink();
            for (int kill = 0; kill < KILLS; kill++) {
                killRelayingNode(kill);
            }
            commands.keySet().forEach(this::assertExactlyOnce);
            System.out.println("records=" + written + " kills=" + KILLS + " starts of clients=" + starts);
        } finally {
            running.values()
                    .forEach(process -> process.destroyForcibly().onExit().join());
        }
    }

    private void defineClients() {
        List<String> java = new ArrayList<>(List.of(Command.jdkTool("java")));
        java.addAll(NodeJvm.SMALL);
        java.addAll(List.of("-cp", System.getProperty("java.class.path"), Copier.class.getName()));
        Map.of(
                        "java", java,
                        "librdkafka",
                                List.of(
                                        ForeignTools.PYTHON.toString(),
                                        "src/test/resources/foreign-clients/librdkafka_copier.py"),
                        "kafkajs",
                                List.of(
                                        "node",
                                        ForeignTools.KAFKAJS
                                                .resolve("copier.js")
                                                .toString()))
                .forEach((client, program) -> {
                    define(
                            program,
                            cluster.byName(),
                            client + "-by-name",
                            cluster.authority().toString());
                    define(program, cluster.byPort(), client + "-by-port");
                });
    }

    private void define(List<String> program, String... arguments) {
        commands.put(
                arguments[1],
                cluster.resolving(
                        Stream.concat(program.stream(), Stream.of(arguments)).toList()));
    }

    private Stream<String> topics() {
        return Stream.concat(Stream.of("in"), commands.keySet().stream());
    }

    private void grow() throws Exception {
        cluster.start(4, 5);
        cluster.awaitNodes(admin, 5);
        for (String topic : topics().toList()) {
            TopicPartition first = new TopicPartition(topic, 0);
            TopicPartition second = new TopicPartition(topic, 1);
            cluster.nodes.eventually(TIMEOUT, () -> {
                admin.alterPartitionReassignments(Map.of(
                                first, Optional.of(new NewPartitionReassignment(List.of(4, 1, 2))),
                                second, Optional.of(new NewPartitionReassignment(List.of(5, 2, 3)))))
                        .all()
                        .get();
                admin.electLeaders(ElectionType.PREFERRED, Set.of(first, second))
                        .partitions()
                        .get();
                assertThat(ClusterProcesses.describe(admin, topic).partitions())
                        .extracting(it -> it.leader().id())
                        .contains(4, 5);
            });
        }
        awaitCopies("five nodes");
    }

    private void shrink() throws Exception {
        write();
        cluster.nodes.eventually(
                TIMEOUT, () -> assertThat(Http.post(cluster.http(1) + "/v1/admin/scale", "{\"nodes\":3}")
                                .statusCode())
                        .isEqualTo(200));
        for (int id = 4; id <= 5; id++) {
            cluster.nodes.stop(id);
            admin.unregisterBroker(id).all().get();
        }
        cluster.awaitNodes(admin, 3);
        awaitCopies("three nodes again");
    }

    /** Kills a node that relays connections, while the clients are copying. */
    private void killRelayingNode(int round) throws Exception {
        int victim = round % 3 + 1;
        for (int tries = 0; !relays(victim); tries++) {
            assertThat(tries).as("nodes without a relayed connection").isLessThan(3);
            victim = victim % 3 + 1;
        }
        write();
        cluster.nodes.kill(victim);
        cluster.start(victim);
        awaitCopies("kill " + (round + 1) + " of node " + victim);
        String ready = cluster.http(victim) + "/readyz?replicas=in-sync";
        cluster.nodes.eventually(
                TIMEOUT, () -> assertThat(Http.get(ready).statusCode()).isEqualTo(200));
    }

    private boolean relays(int id) throws Exception {
        return Http.get(cluster.http(id) + "/metrics")
                .body()
                .lines()
                .anyMatch(it -> it.matches("tailrace_relay_connections [1-9].*"));
    }

    private void write() throws Exception {
        List<Future<?>> sent = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            sent.add(
                    producer.send(new ProducerRecord<>("in", written % PARTITIONS, null, Integer.toString(written++))));
        }
        for (Future<?> it : sent) {
            it.get();
        }
    }

    /** Writes more records, and waits until every client has committed all of them. */
    private void awaitCopies(String step) throws Exception {
        write();
        for (String name : commands.keySet()) {
            Eventually.await()
                    .atMost(TIMEOUT)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(500))
                    .ignoreExceptions()
                    .untilAsserted(() -> {
                        startClients();
                        Map<TopicPartition, OffsetAndMetadata> offsets = admin.listConsumerGroupOffsets(name)
                                .partitionsToOffsetAndMetadata()
                                .get(10, TimeUnit.SECONDS);
                        assertThat(offsets.values().stream()
                                        .mapToLong(OffsetAndMetadata::offset)
                                        .sum())
                                .as("offsets of %s after %s; the logs are in %s", name, step, dir)
                                .isEqualTo(written);
                    });
        }
        System.out.println(step + ": " + written + " records copied");
    }

    private void startClients() throws IOException {
        for (Map.Entry<String, List<String>> client : commands.entrySet()) {
            Process process = running.get(client.getKey());
            if (process == null || !process.isAlive()) {
                starts.merge(client.getKey(), 1, Integer::sum);
                running.put(
                        client.getKey(),
                        Command.of(client.getValue()).startAppending(dir.resolve(client.getKey() + ".log")));
            }
        }
    }

    private void assertExactlyOnce(String topic) {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                cluster.nodes.bootstrap(),
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest");
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(it -> new TopicPartition(topic, it))
                .toList();
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions);
            List<Integer> values = new ArrayList<>();
            Eventually.until(() -> {
                consumer.poll(Duration.ofMillis(200)).forEach(it -> values.add(Integer.valueOf(it.value())));
                return values.size() >= written
                        && consumer.endOffsets(partitions).entrySet().stream()
                                .allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
            assertThat(values.stream().sorted().toList())
                    .as(topic)
                    .isEqualTo(IntStream.range(0, written).boxed().toList());
        }
    }
}
