// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.broker.StockClients.listOffset;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.cluster.metadata.LateSyncs;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes as three processes, for all tests; a topic on all of them for each; stock clients, and leaders that are killed. */
@Tag("cluster")
@RunsAlone
class ReplicationIT {

    private static final String RACK_AWARE = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

    @TempDir
    private static Path dir;

    private static ClusterProcesses cluster;

    private String topic;
    private TopicPartition partition;

    @BeforeAll
    static void startNodes() throws Exception {
        cluster = new ClusterProcesses(dir, 3);
        for (int node = 1; node <= 3; node++) {
            start(node);
        }
    }

    @AfterAll
    static void killNodes() {
        cluster.close();
    }

    private static void start(int node) throws IOException {
        cluster.start(node, "broker.rack", "rack" + node, "replica.selector.class", RACK_AWARE);
    }

    @BeforeEach
    void createTopic(TestInfo test) throws Exception {
        topic = test.getTestMethod().orElseThrow().getName();
        partition = new TopicPartition(topic, 0);
        try (Admin admin = cluster.admin()) {
            cluster.eventually(() -> assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS))
                    .hasSize(3));
            createTopics(admin, new NewTopic(topic, 1, (short) 3).configs(Map.of("min.insync.replicas", "2")));
            cluster.eventually(() -> assertThat(partition(admin).isr()).hasSize(3));
        }
    }

    /** No follower is late, so each of them can stand in for the other at once. */
    @Test
    void acceptsTheRetiredKeyForLateSyncs() throws Exception {
        List<Integer> sent = new ArrayList<>();
        try (Admin admin = cluster.admin();
                KafkaProducer<Integer, Integer> producer = new KafkaProducer<>(producerConfig())) {
            var on = new AlterConfigOp(new ConfigEntry(LateSyncs.KEY, "true"), AlterConfigOp.OpType.SET);
            // A new controller rejects the option until each node has sent a heartbeat.
            cluster.eventually(() -> assertThat(admin.incrementalAlterConfigs(
                                    Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(on)))
                            .all())
                    .succeedsWithin(Duration.ofSeconds(30)));
            int leader = partition(admin).leader().id();
            int syncing = leader % 3 + 1;

            sendLarge(producer, sent);
            cluster.kill(syncing);
            sendLarge(producer, sent);
            cluster.eventually(() -> assertThat(partition(admin).isr()).hasSize(2));
            start(syncing);
            cluster.eventually(() -> assertThat(partition(admin).isr()).hasSize(3));
            sendLarge(producer, sent);
            assertThat(cluster.printed(leader)).noneMatch(line -> line.contains("sync late"));
        }
        assertThat(consume(sent.size())).isEqualTo(sent);
    }

    /** Sends records that are too large for the journal. */
    private void sendLarge(KafkaProducer<Integer, Integer> producer, List<Integer> sent) throws Exception {
        for (int i = 0; i < 10; i++) {
            var record = new ProducerRecord<>(topic, 0, sent.size(), sent.size());
            record.headers().add("padding", new byte[100_000]);
            producer.send(record).get(60, TimeUnit.SECONDS);
            sent.add(sent.size());
        }
    }

    /** The consumer says in which rack it is, and reads from the follower there, everything (KIP-392). */
    @Test
    void aConsumerReadsFromTheReplicaInItsRack() throws Exception {
        int leader;
        try (Admin admin = cluster.admin();
                KafkaProducer<Integer, Integer> producer = new KafkaProducer<>(producerConfig())) {
            leader = partition(admin).leader().id();
            for (int value = 0; value < 100; value++) {
                producer.send(new ProducerRecord<>(topic, 0, value, value)).get(60, TimeUnit.SECONDS);
            }
            int near = leader % 3 + 1;
            Properties config = consumerConfig();
            config.put("client.rack", "rack" + near);
            List<Integer> values = new ArrayList<>();
            try (KafkaConsumer<Integer, Integer> consumer = new KafkaConsumer<>(config)) {
                consumer.assign(List.of(partition));
                consumer.seekToBeginning(List.of(partition));
                cluster.eventually(() -> {
                    consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
                    assertThat(values).hasSizeGreaterThanOrEqualTo(100);
                });
                producer.send(new ProducerRecord<>(topic, 0, 100, 100)).get(60, TimeUnit.SECONDS);
                cluster.eventually(() -> {
                    consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
                    assertThat(values).hasSize(101);
                });
                assertThat(preferredReplica(consumer)).isEqualTo(near);
            }
            assertThat(values).isSorted().doesNotHaveDuplicates();
        }
    }

    /** Deleted records stay deleted under any later leader: the response comes when all replicas have deleted them (KIP-107). */
    @Test
    void deletedRecordsAreGoneFromEveryReplica() throws Exception {
        try (Admin admin = cluster.admin();
                KafkaProducer<Integer, Integer> producer = new KafkaProducer<>(producerConfig())) {
            for (int value = 0; value < 20; value++) {
                producer.send(new ProducerRecord<>(topic, 0, value, value)).get(60, TimeUnit.SECONDS);
            }

            long low = admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(15)))
                    .lowWatermarks()
                    .get(partition)
                    .get(60, TimeUnit.SECONDS)
                    .lowWatermark();
            int leader = partition(admin).leader().id();
            cluster.kill(leader);

            assertThat(low).isEqualTo(15);
            cluster.eventually(() -> assertThat(partition(admin).leader().id()).isNotEqualTo(leader));
            assertThat(listOffset(admin, partition, OffsetSpec.earliest())).isEqualTo(15);
            start(leader);
        }
    }

    /** The high watermark is not kept on disk. Until it is known again, clients cannot look up the end of the log (KIP-207). */
    @Test
    void theEndOfTheLogDoesNotStepBackWhenAllAreStartedAgain() throws Exception {
        try (KafkaProducer<Integer, Integer> producer = new KafkaProducer<>(producerConfig())) {
            for (int value = 0; value < 20; value++) {
                producer.send(new ProducerRecord<>(topic, 0, value, value)).get(60, TimeUnit.SECONDS);
            }
        }
        for (int node = 1; node <= 3; node++) {
            cluster.kill(node);
        }
        for (int node = 1; node <= 3; node++) {
            start(node);
        }

        List<Long> told = new ArrayList<>();
        try (Admin admin = cluster.admin()) {
            cluster.eventually(() -> {
                told.add(listOffset(admin, partition, OffsetSpec.latest()));
                assertThat(partition(admin).isr()).hasSize(3);
            });
        }
        assertThat(told).isNotEmpty().containsOnly(20L);
        assertThat(consume(20)).hasSize(20);
    }

    /** Leaders move before the node is gone, so that nothing is without one for longer than clients need to hear of it. */
    @Test
    void aNodeThatIsStoppedHandsOverAndIsTrustedWhenItIsBack() throws Exception {
        topic = "handed-over";
        try (Admin admin = cluster.admin()) {
            createTopics(
                    admin,
                    new NewTopic(topic, Map.of(0, List.of(2, 3, 1))).configs(Map.of("min.insync.replicas", "3")));
            cluster.eventually(() -> assertThat(partition(admin).isr()).hasSize(3));
            cluster.stop(2);
            cluster.eventually(() -> {
                TopicPartitionInfo handedOver = partition(admin);
                assertThat(handedOver.leader().id()).isEqualTo(3);
                assertThat(handedOver.isr()).extracting(Node::id).containsExactly(3, 1);
                assertThat(handedOver.elr()).extracting(Node::id).containsExactly(2);
            });
            start(2);
            cluster.eventually(() -> assertThat(partition(admin).isr()).hasSize(3));
        }
    }

    private static int preferredReplica(KafkaConsumer<?, ?> consumer) {
        return consumer.metrics().values().stream()
                .filter(it -> it.metricName().name().equals("preferred-read-replica"))
                .map(it -> ((Number) it.metricValue()).intValue())
                .findFirst()
                .orElse(-1);
    }

    private List<Integer> consume(int count) {
        List<Integer> values = new ArrayList<>();
        Properties config = consumerConfig();
        try (KafkaConsumer<Integer, Integer> consumer = new KafkaConsumer<>(config)) {
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            cluster.eventually(() -> {
                for (ConsumerRecord<Integer, Integer> record : consumer.poll(Duration.ofSeconds(1))) {
                    values.add(record.value());
                }
                assertThat(values).hasSizeGreaterThanOrEqualTo(count);
            });
        }
        return values;
    }

    private Properties consumerConfig() {
        Properties config = new Properties();
        config.put("bootstrap.servers", bootstrap());
        config.put("key.deserializer", IntegerDeserializer.class.getName());
        config.put("value.deserializer", IntegerDeserializer.class.getName());
        config.put("auto.offset.reset", "none");
        return config;
    }

    private Properties producerConfig() {
        Properties config = new Properties();
        config.put("bootstrap.servers", bootstrap());
        config.put("key.serializer", IntegerSerializer.class.getName());
        config.put("value.serializer", IntegerSerializer.class.getName());
        config.put("acks", "all");
        config.put("enable.idempotence", "true");
        config.put("delivery.timeout.ms", "120000");
        config.put("request.timeout.ms", "5000");
        config.put("max.block.ms", "120000");
        config.put("linger.ms", "1");
        return config;
    }

    private String bootstrap() {
        return cluster.address(1) + "," + cluster.address(2) + "," + cluster.address(3);
    }

    private TopicPartitionInfo partition(Admin admin) throws Exception {
        return admin.describeTopics(List.of(topic))
                .topicNameValues()
                .get(topic)
                .get(60, TimeUnit.SECONDS)
                .partitions()
                .get(0);
    }
}
