// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.transaction;

import static io.tailrace.support.Eventually.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.StockClients;
import io.tailrace.support.TestOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stock transactional producers and consumers that read committed records, against a node. */
@Tag("smoke")
@Tag("slow")
class TransactionsIT {

    /** No longer than the transaction timeout, which must not be the reason that a transaction ends. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    static Path dir;

    private static BrokerFixture broker;

    @BeforeAll
    static void start() {
        broker = BrokerFixture.start(dir);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    @Test
    void readersSeeCommittedRecordsAndSkipAbortedOnes() {
        TopicPartition partition = broker.topic("outcomes", 1);
        try (KafkaProducer<byte[], byte[]> producer = transactional("outcomes")) {
            producer.initTransactions();
            for (int i = 0; i < 30; i++) {
                producer.beginTransaction();
                producer.send(record(partition, i + "a"));
                producer.send(record(partition, i + "b"));
                producer.flush();
                if (i % 3 == 0) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        assertThat(committed(partition, 40))
                .hasSize(40)
                .startsWith("1a", "1b", "2a", "2b", "4a")
                .endsWith("29a", "29b");
        try (KafkaConsumer<byte[], byte[]> everything = broker.consumer(partition)) {
            assertThat(BrokerFixture.poll(everything, 60)).hasSize(60);
        }
    }

    /** The first batches of a transaction are under way together, and only some of them have to be asked about. */
    @Test
    void manyBatchesOfATransactionAreTakenInTheirOrder() {
        TopicPartition partition = broker.topic("many-batches", 1);
        int transactions = 100;
        int records = 300;
        try (KafkaProducer<byte[], byte[]> producer = transactional("many-batches")) {
            producer.initTransactions();
            for (int i = 0; i < transactions; i++) {
                producer.beginTransaction();
                for (int j = 0; j < records; j++) {
                    producer.send(record(partition, i + " " + j + " ".repeat(500)));
                }
                producer.commitTransaction(); // throws if one was refused
            }
        }
        assertThat(committed(partition, transactions * records)).hasSize(transactions * records);
    }

    @Test
    void nothingIsReadPastATransactionThatIsOpen() throws Exception {
        TopicPartition partition = broker.topic("open", 2);
        TopicPartition markers = new TopicPartition("open", 1);
        try (KafkaProducer<byte[], byte[]> slow = transactional("slow");
                KafkaProducer<byte[], byte[]> plain = broker.producer();
                KafkaConsumer<byte[], byte[]> reader = reader(partition);
                Admin admin = broker.admin()) {
            plain.send(record(partition, "before")).get();
            slow.initTransactions();
            slow.beginTransaction();
            slow.send(record(partition, "within")).get();
            plain.send(record(partition, "after")).get();

            assertThat(BrokerFixture.poll(reader, 1)).hasSize(1);
            // The fetch that brings the marker also asks for the partition with the open transaction.
            reader.assign(List.of(partition, markers));
            plain.send(record(markers, "marker")).get();
            assertThat(BrokerFixture.poll(reader, 1))
                    .extracting(TransactionsIT::text)
                    .containsExactly("marker");
            assertThat(admin.listOffsets(
                                    Map.of(partition, OffsetSpec.latest()),
                                    new ListOffsetsOptions(IsolationLevel.READ_COMMITTED))
                            .partitionResult(partition)
                            .get()
                            .offset())
                    .isEqualTo(1);
            assertThat(listing(admin, "slow").state()).isEqualTo(TransactionState.ONGOING);
            assertThat(described(admin, "slow").topicPartitions()).containsExactly(partition);

            slow.commitTransaction();
            assertThat(BrokerFixture.poll(reader, 2))
                    .extracting(TransactionsIT::text)
                    .containsExactly("within", "after");
        }
    }

    @Test
    void aSecondProducerOfTheSameIdShutsOutTheFirst() throws Exception {
        TopicPartition partition = broker.topic("fenced", 1);
        try (KafkaProducer<byte[], byte[]> first = transactional("fenced");
                KafkaProducer<byte[], byte[]> second = transactional("fenced")) {
            first.initTransactions();
            first.beginTransaction();
            first.send(record(partition, "lost")).get();

            second.initTransactions();
            second.beginTransaction();
            second.send(record(partition, "kept"));
            second.commitTransaction();

            assertThatThrownBy(first::commitTransaction).isInstanceOf(ProducerFencedException.class);
        }
        assertThat(committed(partition, 1)).containsExactly("kept");
    }

    @Test
    void anAbandonedTransactionIsAbortedAtItsTimeout() throws Exception {
        TopicPartition partition = broker.topic("abandoned", 1);
        try (KafkaProducer<byte[], byte[]> gone = transactional("abandoned", "transaction.timeout.ms", "1000");
                KafkaProducer<byte[], byte[]> plain = broker.producer()) {
            gone.initTransactions();
            gone.beginTransaction();
            gone.send(record(partition, "abandoned")).get();
            plain.send(record(partition, "after")).get();
            assertThat(committed(partition, 1)).containsExactly("after");
            assertThatThrownBy(gone::commitTransaction).isInstanceOf(KafkaException.class);
        }
    }

    @Test
    void refusesToWaitLongerThanItIsAllowedTo() {
        try (KafkaProducer<byte[], byte[]> producer =
                transactional("patient", "transaction.timeout.ms", "2000000000")) {
            assertThatThrownBy(producer::initTransactions).hasMessageContaining("transaction.max.timeout.ms");
        }
    }

    @Test
    void offsetsAreCommittedWithTheTransactionOrNotAtAll() throws Exception {
        TopicPartition partition = broker.topic("offsets", 1);
        try (KafkaProducer<byte[], byte[]> producer = transactional("copier");
                KafkaConsumer<byte[], byte[]> consumer = broker.consumer(partition, "group.id", "copiers");
                Admin admin = broker.admin()) {
            ConsumerGroupMetadata group = consumer.groupMetadata();
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(7)), group);
            producer.abortTransaction();
            assertThat(StockClients.committed(admin, "copiers")).isEmpty();

            producer.beginTransaction();
            producer.send(record(partition, "copy"));
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(8)), group);
            producer.commitTransaction();
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(StockClients.committed(admin, "copiers"))
                    .containsEntry(partition, new OffsetAndMetadata(8)));
        }
    }

    @Test
    void anAdministratorAbortsAHangingTransactionAndFencesProducers() throws Exception {
        TopicPartition partition = broker.topic("hanging", 1);
        try (KafkaProducer<byte[], byte[]> hanging = transactional("hanging");
                KafkaProducer<byte[], byte[]> plain = broker.producer();
                Admin admin = broker.admin()) {
            hanging.initTransactions();
            hanging.beginTransaction();
            hanging.send(record(partition, "hanging")).get();
            plain.send(record(partition, "after")).get();

            ProducerState state =
                    admin
                            .describeProducers(Set.of(partition))
                            .partitionResult(partition)
                            .get()
                            .activeProducers()
                            .stream()
                            .filter(it -> it.currentTransactionStartOffset().isPresent())
                            .findFirst()
                            .orElseThrow();
            admin.abortTransaction(new AbortTransactionSpec(
                            partition,
                            state.producerId(),
                            (short) state.producerEpoch(),
                            state.coordinatorEpoch().orElse(0)))
                    .all()
                    .get(60, TimeUnit.SECONDS);
            assertThat(committed(partition, 1)).containsExactly("after");

            admin.fenceProducers(Set.of("hanging")).all().get(60, TimeUnit.SECONDS);
            assertThatThrownBy(hanging::commitTransaction).isInstanceOf(KafkaException.class);
        }
    }

    @Test
    @Tag("cluster")
    void aTransactionOutlivesARestartOfItsCoordinator(@TempDir Path own) throws Exception {
        BrokerFixture node = BrokerFixture.startToRestart(own);
        TopicPartition partition = node.topic("outlives", 1);
        try (KafkaProducer<byte[], byte[]> producer = node.producer("transactional.id", "outlives")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(record(partition, "before")).get();
            node.restart();
            producer.send(record(partition, "after")).get();
            producer.commitTransaction();
            try (KafkaConsumer<byte[], byte[]> reader = node.consumer(partition, "isolation.level", "read_committed")) {
                assertThat(BrokerFixture.poll(reader, 2))
                        .extracting(TransactionsIT::text)
                        .containsExactly("before", "after");
            }
        } finally {
            node.close();
        }
    }

    @Test
    @Tag("cluster")
    void aLateEndDoesNotEndTheNextTransactionThoughBothHaveTheSameEpoch() throws Exception {
        try (LateEnds producer = new LateEnds(broker.port(), broker.topic("late-ends", 1), "late-ends")) {
            assertThat(producer.wrongEnds(TestOptions.size(100, 1_000))).isZero();
        }
    }

    /** Each transaction has an epoch of its own at level 2 (KIP-890); below, the producer has one for all. */
    @Test
    void aProducerGoesOnWhileTheLevelOfTransactionsFallsAndRises() throws Exception {
        TopicPartition partition = broker.topic("levels", 1);
        int transactions = 0;
        // Clients hear of levels when they connect, and this one does so after each pause.
        try (KafkaProducer<byte[], byte[]> producer = transactional("levels", "connections.max.idle.ms", "50");
                Admin admin = broker.admin()) {
            producer.initTransactions();
            for (short level : new short[] {2, 0, 2}) {
                admin.updateFeatures(
                                Map.of("transaction.version", new FeatureUpdate(level, UpgradeType.SAFE_DOWNGRADE)),
                                new UpdateFeaturesOptions())
                        .all()
                        .get(60, TimeUnit.SECONDS);
                long deadline = System.nanoTime() + TIMEOUT.toNanos();
                for (boolean raises = level == 0; raises != (level == 2); ) {
                    assertThat(System.nanoTime()).isLessThan(deadline);
                    long before = described(admin, "levels").producerEpoch();
                    producer.beginTransaction();
                    // A producer that has not sent its records when it commits may send them by another protocol than
                    // it began with.
                    producer.send(record(partition, Integer.toString(transactions++)))
                            .get();
                    producer.commitTransaction();
                    raises = described(admin, "levels").producerEpoch() > before;
                    await().pollDelay(Duration.ofMillis(100)).until(() -> true);
                }
            }
        }
        List<String> all =
                IntStream.range(0, transactions).mapToObj(Integer::toString).toList();
        assertThat(committed(partition, transactions)).isEqualTo(all);
    }

    private static KafkaProducer<byte[], byte[]> transactional(String id, String... settings) {
        String[] all = new String[settings.length + 2];
        all[0] = "transactional.id";
        all[1] = id;
        System.arraycopy(settings, 0, all, 2, settings.length);
        return broker.producer(all);
    }

    private static KafkaConsumer<byte[], byte[]> reader(TopicPartition partition) {
        return broker.consumer(partition, "isolation.level", "read_committed");
    }

    private static List<String> committed(TopicPartition partition, int atLeast) {
        try (KafkaConsumer<byte[], byte[]> reader = reader(partition)) {
            return BrokerFixture.poll(reader, atLeast).stream()
                    .map(TransactionsIT::text)
                    .toList();
        }
    }

    private static TransactionListing listing(Admin admin, String id) throws Exception {
        return admin.listTransactions().all().get(60, TimeUnit.SECONDS).stream()
                .filter(it -> it.transactionalId().equals(id))
                .findFirst()
                .orElseThrow();
    }

    private static TransactionDescription described(Admin admin, String id) throws Exception {
        return admin.describeTransactions(Set.of(id)).description(id).get(60, TimeUnit.SECONDS);
    }

    private static ProducerRecord<byte[], byte[]> record(TopicPartition partition, String value) {
        return new ProducerRecord<>(partition.topic(), partition.partition(), null, value.getBytes(UTF_8));
    }

    private static String text(ConsumerRecord<byte[], byte[]> record) {
        return new String(record.value(), UTF_8);
    }
}
