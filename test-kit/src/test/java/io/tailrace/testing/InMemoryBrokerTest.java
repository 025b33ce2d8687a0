// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.OnFailure;
import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Applications with the reactive client on an in-memory broker. */
class InMemoryBrokerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static Vertx vertx;

    private InMemoryBroker broker;
    private TailraceClient client;
    private Producer<String, String> producer;
    private Consumer<String, String> consumer;

    @BeforeAll
    static void startVertx() {
        vertx = Vertx.vertx();
    }

    @AfterAll
    static void closeVertx() {
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }

    @BeforeEach
    void start() {
        broker = InMemoryBroker.start();
        client = TailraceClient.create(vertx, ClientOptions.of(broker.address()));
        producer = client.producer(new StringSerializer(), new StringSerializer());
        consumer = client.consumer(new StringDeserializer(), new StringDeserializer());
    }

    @AfterEach
    void close() {
        client.close().await().atMost(TIMEOUT);
        broker.close();
    }

    private static List<String> values(List<ConsumerRecord<String, String>> records) {
        return records.stream().map(ConsumerRecord::value).toList();
    }

    private void send(String topic, String value) {
        producer.send(new ProducerRecord<>(topic, value)).await().atMost(TIMEOUT);
    }

    /** Each ends when the test closes the client. */
    private static void run(Uni<Void> processing) {
        processing.subscribe().with(ended -> {}, closed -> {});
    }

    @Test
    void aRejectedWriteIsTriedAgain() {
        broker.rejectNextWrite("bills", new NotLeaderOrFollowerException("the leader has moved"));
        send("bills", "one");
        assertThat(values(broker.records("bills"))).containsExactly("one");
    }

    @Test
    void aWriteFailsWithTheErrorOfTheTest() {
        broker.rejectNextWrite("bills", new RecordTooLargeException("too large, says the test"));
        assertThatThrownBy(() -> send("bills", "one")).isInstanceOf(RecordTooLargeException.class);
        assertThat(broker.records("bills")).isEmpty();
    }

    @Test
    void aWriteWithoutConfirmationIsStoredOnce() {
        broker.loseNextConfirmation("bills");
        send("bills", "one");
        send("bills", "two");
        assertThat(values(broker.records("bills"))).containsExactly("one", "two");
    }

    @Test
    void workIsRetriedAndThenTheRecordIsADeadLetter() {
        AtomicInteger attempts = new AtomicInteger();
        run(consumer.process("workers", "orders", order -> {
                    attempts.incrementAndGet();
                    return Uni.createFrom().failure(new IllegalStateException("never"));
                })
                .onFailure(OnFailure.retry(2, Duration.ofMillis(1)).then(OnFailure.deadLetter("orders-dead")))
                .run());
        broker.write("orders", "alice", "3 apples");
        assertThat(values(broker.awaitRecords("orders-dead", 1))).containsExactly("3 apples");
        broker.awaitProcessed("workers", "orders");
        assertThat(attempts).hasValue(3);
    }

    @Test
    @Tag("slow")
    void recordsOfAKeyStayInOrderWhilePartitionsMove() {
        broker.createTopic("orders", 4);
        Map<String, ConcurrentLinkedQueue<String>> seen = new ConcurrentHashMap<>();
        run(consumer.process("workers", "orders", order -> {
                    seen.computeIfAbsent(order.key(), key -> new ConcurrentLinkedQueue<>())
                            .add(order.value());
                    return Uni.createFrom().voidItem();
                })
                .inParallel(16)
                .byKey()
                .run());
        writeOrders(0, 50);
        broker.awaitProcessed("workers", "orders");
        try (TestMember other = broker.join("workers", "orders")) {
            assertThat(other.awaitPartitions(2)).hasSize(2);
            writeOrders(50, 100);
        }
        broker.awaitProcessed("workers", "orders");
        assertThat(seen).hasSize(10);
        seen.values()
                .forEach(values -> assertThat(List.copyOf(values)).isSorted().hasSize(10));
    }

    private void writeOrders(int from, int to) {
        for (int i = from; i < to; i++) {
            broker.write("orders", "key " + i % 10, "%03d".formatted(i));
        }
    }

    @Test
    void aTransactionIsReadWhenItIsCommitted() {
        producer.inTransaction(tx -> tx.send(new ProducerRecord<>("bills", "one"))
                        .invoke(sent -> assertThat(broker.records("bills")).isEmpty()))
                .await()
                .atMost(TIMEOUT);
        assertThatThrownBy(() -> producer.inTransaction(tx -> tx.send(new ProducerRecord<>("bills", "two"))
                                .chain(sent -> Uni.createFrom().failure(new IllegalStateException("no"))))
                        .await()
                        .atMost(TIMEOUT))
                .hasMessageContaining("no");
        assertThat(values(broker.awaitRecords("bills", 1))).containsExactly("one");
    }

    @Test
    void ordersAndBillsCountTogether() {
        run(consumer.process("billing", "orders")
                .byKey()
                .inTransactions(
                        producer, (order, tx) -> tx.send(new ProducerRecord<>("bills", "bill " + order.value())))
                .run());
        for (int i = 0; i < 10; i++) {
            broker.write("orders", "alice", "" + i);
        }
        assertThat(values(broker.awaitRecords("bills", 10))).first().isEqualTo("bill 0");
        broker.awaitProcessed("billing", "orders");
        assertThat(broker.records("bills")).hasSize(10);
    }

    @Test
    @Tag("slow")
    void aMemberThatWasSilentForTooLongJoinsAgain() {
        run(consumer.process("workers", "orders", order -> producer.send(new ProducerRecord<>("bills", order.value())))
                .run());
        broker.write("orders", "alice", "one");
        broker.awaitProcessed("workers", "orders");
        broker.passTime(Duration.ofMinutes(1));
        broker.write("orders", "alice", "two");
        broker.awaitProcessed("workers", "orders");
        assertThat(values(broker.records("bills"))).contains("one", "two");
    }

    @Test
    void clientsComeBackAfterAnOutage() {
        send("bills", "one");
        broker.setReachable(false);
        Uni<?> sent = Uni.createFrom()
                .completionStage(
                        producer.send(new ProducerRecord<>("bills", "two")).subscribeAsCompletionStage());
        broker.setReachable(true);
        sent.await().atMost(TIMEOUT);
        assertThat(values(broker.records("bills"))).containsExactly("one", "two");
    }
}
