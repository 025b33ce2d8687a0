// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import static io.tailrace.broker.StockClients.createTopics;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.StockClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Three nodes as three processes. Records are copied from one topic to another, each portion with its offsets in one transaction.
 * Meanwhile the nodes are killed one after the other. A read_committed consumer finds every record once, and in order.
 */
@Tag("cluster")
@RunsAlone
class ClusterTransactionsIT {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterTransactionsIT.class);
    private static final String GROUP = "copiers";
    private static final int PARTITIONS = 3;

    /** The input has more records than the test copies. */
    private static final int RECORDS = 90_000;

    /** The number of transactions that must commit before a node is killed, and again afterwards. */
    private static final int TRANSACTIONS = 50;

    private static final String[] SETTINGS = {
        "offsets.topic.num.partitions", "4", "transaction.state.log.num.partitions", "4"
    };

    @TempDir
    static Path dir;

    private ClusterProcesses cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new ClusterProcesses(dir, 3);
        for (int node = 1; node <= 3; node++) {
            cluster.start(node, SETTINGS);
        }
        try (Admin admin = cluster.admin()) {
            cluster.eventually(() -> assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS))
                    .hasSize(3));
            createTopics(admin, new NewTopic("from", PARTITIONS, (short) 3), new NewTopic("to", PARTITIONS, (short) 3));
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void eachRecordIsCopiedOnceWhicheverNodeIsKilled() throws Exception {
        fill();
        Copier copier = new Copier();
        copier.start();
        try {
            for (int node = 1; node <= 3; node++) {
                copier.untilCommitted(TRANSACTIONS);
                cluster.kill(node);
                copier.untilCommitted(TRANSACTIONS);
                cluster.start(node, SETTINGS);
                try (Admin admin = cluster.admin()) {
                    cluster.eventually(() -> assertThat(
                                    ClusterProcesses.describe(admin, "to").partitions())
                            .allSatisfy(partition -> assertThat(partition.isr()).hasSize(3)));
                }
            }
            copier.end();
            // The markers of the last transaction follow its response.
            try (Admin admin = cluster.admin()) {
                cluster.eventually(() -> assertThat(admin.describeTransactions(List.of("copier"))
                                .description("copier")
                                .get()
                                .state())
                        .isNotEqualTo(TransactionState.PREPARE_COMMIT));
            }
            assertEachOnceAndInOrder();
        } catch (AssertionError e) {
            throw new AssertionError(cluster.outputs(), e);
        }
    }

    private void fill() {
        Map<String, Object> config = clients();
        config.put("batch.size", 500); // small, so that readers get some of each partition in turn
        try (KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(new ProducerRecord<>("from", i % PARTITIONS, null, ("" + i).getBytes(UTF_8)));
            }
        }
    }

    /** Asserts that the output has exactly the records below the committed offsets, each once and in order. */
    private void assertEachOnceAndInOrder() {
        Map<String, Object> config = clients();
        config.put("isolation.level", "read_committed");
        config.put("group.id", GROUP);
        try (KafkaConsumer<byte[], byte[]> reader =
                new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                TopicPartition source = new TopicPartition("from", partition);
                int copied = Math.toIntExact(
                        reader.committed(Set.of(source)).get(source).offset());
                TopicPartition target = new TopicPartition("to", partition);
                reader.assign(List.of(target));
                reader.seekToBeginning(List.of(target));
                List<Integer> read = StockClients.readAll(reader).stream()
                        .map(record -> Integer.parseInt(new String(record.value(), UTF_8)))
                        .toList();
                int first = partition;
                assertThat(read)
                        .isEqualTo(IntStream.range(0, copied)
                                .mapToObj(i -> first + i * PARTITIONS)
                                .toList());
            }
        }
    }

    private static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
    }

    private Map<String, Object> clients() {
        return new HashMap<>(Map.of("bootstrap.servers", cluster.bootstrap()));
    }

    /** Copies ten records in each transaction, and repeats those of an aborted one. */
    private final class Copier extends Thread {

        private final AtomicInteger committed = new AtomicInteger();
        private volatile boolean ending;
        private volatile RuntimeException failure;

        Copier() {
            super("copier");
        }

        void untilCommitted(int more) {
            int aim = committed.get() + more;
            cluster.eventually(() -> {
                assertThat(failure).isNull();
                assertThat(committed.get()).isGreaterThanOrEqualTo(aim);
            });
        }

        void end() throws InterruptedException {
            ending = true;
            join(TimeUnit.SECONDS.toMillis(120));
            assertThat(isAlive()).isFalse();
            assertThat(failure).isNull();
        }

        @Override
        public void run() {
            try {
                while (!ending) {
                    copyWithOneProducer();
                }
            } catch (RuntimeException e) {
                failure = e;
            }
        }

        /** Copies until the producer fails for good. Its successor resumes at the committed offsets. */
        private void copyWithOneProducer() {
            Map<String, Object> reading = clients();
            reading.put("group.id", GROUP);
            reading.put("enable.auto.commit", false);
            reading.put("auto.offset.reset", "earliest");
            reading.put("max.poll.records", 10);
            reading.put("max.partition.fetch.bytes", 500);
            Map<String, Object> writing = clients();
            writing.put("transactional.id", "copier");
            try (KafkaConsumer<byte[], byte[]> source =
                            new KafkaConsumer<>(reading, new ByteArrayDeserializer(), new ByteArrayDeserializer());
                    KafkaProducer<byte[], byte[]> target =
                            new KafkaProducer<>(writing, new ByteArraySerializer(), new ByteArraySerializer())) {
                target.initTransactions();
                source.assign(partitions("from"));
                while (!ending) {
                    ConsumerRecords<byte[], byte[]> portion = source.poll(Duration.ofMillis(500));
                    if (!portion.isEmpty()) {
                        copy(source, target, portion);
                        committed.incrementAndGet();
                    }
                }
            } catch (ProducerFencedException other) {
                throw other; // there is only one
            } catch (KafkaException undone) {
                // The transaction is aborted, or will be when the next producer comes.
                LOG.info("a transaction was not committed", undone);
            }
        }

        private void copy(
                KafkaConsumer<byte[], byte[]> source,
                KafkaProducer<byte[], byte[]> target,
                ConsumerRecords<byte[], byte[]> portion) {
            target.beginTransaction();
            for (ConsumerRecord<byte[], byte[]> record : portion) {
                target.send(new ProducerRecord<>("to", record.partition(), null, record.value()));
            }
            target.sendOffsetsToTransaction(portion.nextOffsets(), source.groupMetadata());
            target.commitTransaction();
        }
    }
}
