// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.broker.AnyBroker.name;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.smallrye.mutiny.helpers.test.UniAssertSubscriber;
import io.tailrace.client.Delivery;
import io.tailrace.client.Membership;
import io.tailrace.client.OnFailure;
import io.tailrace.client.OpenTransaction;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Sends and acknowledgements of the reactive client in transactions. */
class ReactiveTransactionsIT {

    /** No longer than the transaction timeout, which must not be the reason that a transaction ends. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @RegisterExtension
    private static final ReactiveFixture fixture = new ReactiveFixture();

    @Test
    void aTransactionsRecordsAreVisibleOnlyIfItsWorkCompletes() {
        String topic = name("wholes");
        fixture.broker().topic(topic, 3);
        Producer<String, String> producer = producer();
        for (int i = 0; i < 6; i++) {
            boolean isGood = i % 2 == 0;
            Uni<Void> done = producer.inTransaction(tx -> send(tx, topic, 10).invoke(() -> {
                if (!isGood) {
                    throw new ArithmeticException("no");
                }
            }));
            if (isGood) {
                done.await().atMost(TIMEOUT);
            } else {
                assertThatThrownBy(() -> done.await().atMost(TIMEOUT)).isInstanceOf(ArithmeticException.class);
            }
        }
        assertHas(topic, 30);
    }

    @Test
    void aTransactionThatIsCancelledIsAborted() {
        String topic = name("cancelled");
        fixture.broker().topic(topic, 1);
        Producer<String, String> producer = producer().withTransactions(topic, Duration.ofMinutes(10));
        AtomicInteger sent = new AtomicInteger();
        var cancelled = producer.inTransaction(
                        tx -> send(tx, topic, 1).invoke(sent::incrementAndGet).chain(never -> Uni.createFrom()
                                .nothing()))
                .subscribe()
                .with(never -> {});
        await().atMost(TIMEOUT).until(() -> sent.get() == 1);
        cancelled.cancel();
        producer.inTransaction(tx -> send(tx, topic, 2)).await().atMost(TIMEOUT);
        assertHas(topic, 2);
    }

    @Test
    void aTransactionThatTakesTooLongIsAborted() {
        String topic = name("late");
        fixture.broker().topic(topic, 1);
        Producer<String, String> producer = producer().withTransactions(topic, Duration.ofSeconds(2));
        assertThatThrownBy(() -> producer.inTransaction(tx -> send(tx, topic, 1)
                                .chain(never -> Uni.createFrom().nothing()))
                        .await()
                        .atMost(TIMEOUT))
                .isInstanceOf(TimeoutException.class)
                .hasMessageContaining("took more than 2000 ms");
        producer.inTransaction(tx -> send(tx, topic, 2))
                .onFailure(TimeoutException.class) // on a slow machine, this one takes too long as well
                .retry()
                .indefinitely()
                .await()
                .atMost(TIMEOUT);
        assertHas(topic, 2);
    }

    @Test
    void unsentRecordsOfFailedWorkAreNotPartOfTheNextTransaction() {
        String topic = name("early");
        fixture.broker().topic(topic, 1);
        Producer<String, String> producer = producer();
        assertThatThrownBy(() -> producer.inTransaction(tx -> {
                            send(tx, topic, 1).subscribe().with(sent -> {}, aborted -> {});
                            return Uni.createFrom().failure(new ArithmeticException("no"));
                        })
                        .await()
                        .atMost(TIMEOUT))
                .isInstanceOf(ArithmeticException.class);
        producer.inTransaction(tx -> send(tx, topic, 2)).await().atMost(TIMEOUT);
        assertHas(topic, 2);
    }

    @Test
    void workThatCannotBeBegunLeavesRoomForTheNextTransaction() {
        String topic = name("thrown");
        fixture.broker().topic(topic, 1);
        Producer<String, String> producer = producer();
        producer.inTransaction(tx -> send(tx, topic, 10)).await().atMost(TIMEOUT);
        assertThatThrownBy(() -> producer.<Void>inTransaction(tx -> {
                            throw new ArithmeticException("at once");
                        })
                        .await()
                        .atMost(TIMEOUT))
                .isInstanceOf(ArithmeticException.class);
        producer.inTransaction(tx -> send(tx, topic, 10)).await().atMost(TIMEOUT);
        assertHas(topic, 20);
    }

    @Test
    void aRecordThatCannotBeWrittenAbortsEvenIfItsFailureIsIgnored() {
        String topic = name("ignored");
        fixture.broker().topic(topic, 1);
        assertThatThrownBy(() -> producer()
                        .inTransaction(tx -> send(tx, topic, 1)
                                .chain(() -> tx.send(new ProducerRecord<>(topic, 7, "k", "no such partition"))
                                        .onFailure()
                                        .recoverWithNull()))
                        .await()
                        .atMost(TIMEOUT))
                .hasMessageContaining("not 7");
        assertThat(values(topic)).isEmpty();
    }

    @Test
    void theLastProducerWithAnIdFencesTheOthers() {
        String topic = name("fenced");
        fixture.broker().topic(topic, 1);
        Producer<String, String> first = producer().withTransactions(name("one"), Duration.ofSeconds(10));
        Producer<String, String> second = producer().withTransactions(name("one"), Duration.ofSeconds(10));
        first.inTransaction(tx -> send(tx, topic, 1)).await().atMost(TIMEOUT);
        second.inTransaction(tx -> send(tx, topic, 1)).await().atMost(TIMEOUT);
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> first.inTransaction(tx -> send(tx, topic, 1))
                            .await()
                            .atMost(TIMEOUT))
                    .isInstanceOf(ProducerFencedException.class);
        }
        second.inTransaction(tx -> send(tx, topic, 1)).await().atMost(TIMEOUT);
        assertHas(topic, 3);
    }

    @Test
    void transformsEachRecordExactlyOnceDespiteFailedTransactions() {
        String in = name("in");
        String out = name("out");
        fixture.broker().topic(in, 2);
        fixture.broker().topic(out, 1);
        producer().inTransaction(tx -> send(tx, in, 1_000)).await().atMost(TIMEOUT);
        AtomicInteger begun = new AtomicInteger();
        var processing = fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .processInTransactions(Membership.of(name("group"), in), producer(), (order, tx) -> tx.send(
                                new ProducerRecord<>(out, order.value()))
                        .invoke(() -> {
                            if (begun.incrementAndGet() == 300) {
                                throw new TimeoutException("a service that is away for a moment");
                            }
                        }))
                .subscribe()
                .withSubscriber(UniAssertSubscriber.create());
        assertHas(out, 1_000);
        assertThat(values(out)).doesNotHaveDuplicates();
        assertThat(begun.get()).isGreaterThan(1_000);
        processing.cancel();
        AssertSubscriber<Delivery<String, String>> next = fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .join(name("group"), in)
                .subscribe()
                .withSubscriber(AssertSubscriber.create(Long.MAX_VALUE));
        producer().send(new ProducerRecord<>(in, "after")).await().atMost(TIMEOUT);
        next.awaitItems(1, TIMEOUT);
        assertThat(next.getItems().get(0).record().value()).isEqualTo("after");
        next.cancel();
    }

    @Test
    void anOpenTransactionHoldsUpOnlyThePartitionsOfWhichItHasOffsets() {
        String in = name("held");
        fixture.broker().topic(in, 2);
        for (int partition = 0; partition < 2; partition++) {
            producer()
                    .send(new ProducerRecord<>(in, partition, "k", "" + partition))
                    .await()
                    .atMost(TIMEOUT);
        }
        Queue<String> read = new ConcurrentLinkedQueue<>();
        try (KafkaProducer<String, String> other = withOffset(in)) {
            var reading = fixture.client()
                    .consumer(new StringDeserializer(), new StringDeserializer())
                    .join(in, in)
                    .subscribe()
                    .with(delivery -> read.add(delivery.record().value()));
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(read).containsExactly("1"));
            other.abortTransaction();
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(read).containsExactly("1", "0"));
            reading.cancel();
        }
    }

    /** A service that is killed before its transaction is committed leaves offsets in it, for which members of the group wait. */
    @Test
    void aNewProducerEndsTheTransactionThatHoldsItsOffsets() {
        String in = name("left-open");
        fixture.broker().topic(in, 1);
        producer().inTransaction(tx -> send(tx, in, 2)).await().atMost(TIMEOUT);
        KafkaProducer<String, String> killed = withOffset(in);
        try {
            Queue<String> done = new ConcurrentLinkedQueue<>();
            var processing = fixture.client()
                    .consumer(new StringDeserializer(), new StringDeserializer())
                    .processInTransactions(
                            Membership.of(in, in),
                            producer().withTransactions(in, Duration.ofSeconds(10)),
                            (order, tx) -> Uni.createFrom().item(done.add(order.value())))
                    .subscribe()
                    .withSubscriber(UniAssertSubscriber.create());
            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(done).containsExactly("0", "1"));
            processing.cancel();
        } finally {
            killed.close(Duration.ZERO);
        }
    }

    @Test
    void workThatFailsEndsTheProcessingAndItsRecordsComeAgain() {
        String in = name("fails");
        fixture.broker().topic(in, 1);
        producer().inTransaction(tx -> send(tx, in, 5)).await().atMost(TIMEOUT);
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> fixture.client()
                            .consumer(new StringDeserializer(), new StringDeserializer())
                            .processInTransactions(
                                    Membership.of(name("fails"), in), producer(), (order, tx) -> Uni.createFrom()
                                            .failure(new ArithmeticException("at " + order.value())))
                            .await()
                            .atMost(TIMEOUT))
                    .isInstanceOf(ArithmeticException.class)
                    .hasMessage("at 0");
        }
    }

    @Test
    void aBacklogThatTakesLongerThanATransactionMayIsCommittedPartByPart() {
        String in = name("backlog");
        String out = name("backlog-done");
        fixture.broker().topic(in, 1);
        fixture.broker().topic(out, 1);
        producer().inTransaction(tx -> send(tx, in, 1_000)).await().atMost(TIMEOUT);
        var processing = fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .processInTransactions(
                        Membership.of(in, in),
                        producer().withTransactions(in, Duration.ofSeconds(2)),
                        (order, tx) -> after(700).chain(() -> tx.send(new ProducerRecord<>(out, order.value()))))
                .subscribe()
                .withSubscriber(UniAssertSubscriber.create());
        assertHas(out, 1_000);
        assertThat(values(out)).doesNotHaveDuplicates();
        processing.cancel();
    }

    @Test
    void recordsOfAKeyStayInOrderAndOneThatFailsIsADeadLetterOfTheTransaction() {
        String in = name("keyed");
        String out = name("keyed-done");
        String dead = name("keyed-dead");
        fixture.broker().topic(in, 2);
        fixture.broker().topic(out, 1);
        fixture.broker().topic(dead, 1);
        producer()
                .sendAll(Multi.createFrom().range(0, 1_000).map(i -> new ProducerRecord<>(in, "k" + i % 20, "" + i)))
                .await()
                .atMost(TIMEOUT);
        Random random = new Random(7);
        AtomicInteger attempts = new AtomicInteger();
        var processing = fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .process(in, in)
                .inParallel(64)
                .byKey()
                .onFailure(OnFailure.retry(2, Duration.ofMillis(1)).then(OnFailure.deadLetter(dead)))
                .inTransactions(producer(), (order, tx) -> after(1 + random.nextInt(10))
                        .chain(() -> tx.send(new ProducerRecord<>(out, order.key(), order.value())))
                        .invoke(() -> {
                            if (order.value().equals("500")) {
                                attempts.incrementAndGet();
                                throw new ArithmeticException("never"); // its sent records are no part of the result
                            }
                        }))
                .run()
                .subscribe()
                .withSubscriber(UniAssertSubscriber.create());
        assertHas(dead, 1);
        assertHas(out, 999);
        assertThat(values(dead)).containsExactly("500");
        assertThat(attempts).hasValueGreaterThanOrEqualTo(3);
        Map<String, List<Integer>> byKey = records(out).stream()
                .collect(Collectors.groupingBy(
                        ConsumerRecord::key,
                        Collectors.mapping(record -> Integer.valueOf(record.value()), Collectors.toList())));
        assertThat(byKey)
                .hasSize(20)
                .allSatisfy((key, numbers) -> assertThat(numbers).isSorted().doesNotHaveDuplicates());
        processing.cancel();
    }

    /** Like the answer of another service. */
    private static Uni<Void> after(int ms) {
        return Uni.createFrom().voidItem().onItem().delayIt().by(Duration.ofMillis(ms));
    }

    @Test
    void aRecordThatIsNoLongerThisMembersCannotBeAcknowledgedInATransaction() {
        String in = name("gone");
        fixture.broker().topic(in, 1);
        producer().send(new ProducerRecord<>(in, "x")).await().atMost(TIMEOUT);
        Delivery<String, String> order = fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .join(name("gone"), in)
                .select()
                .first(1)
                .toUni()
                .await()
                .atMost(TIMEOUT);
        assertThatThrownBy(() -> producer()
                        .inTransaction(tx -> send(tx, in, 1).invoke(() -> tx.acknowledge(order)))
                        .await()
                        .atMost(TIMEOUT))
                .isInstanceOf(CommitFailedException.class);
        assertHas(in, 1);
    }

    /** With an open transaction under the id {@code name}, in which the group {@code name} has dealt with the first record of partition 0 of the topic {@code name}. */
    private static KafkaProducer<String, String> withOffset(String name) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                fixture.broker().address(),
                "group.id",
                name,
                "transactional.id",
                name,
                "transaction.timeout.ms",
                600_000);
        KafkaProducer<String, String> producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        try (KafkaConsumer<String, String> member =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(
                    Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(1)), member.groupMetadata());
        }
        return producer;
    }

    private static Uni<Void> send(OpenTransaction<String, String> tx, String topic, int count) {
        return Multi.createFrom()
                .range(0, count)
                .onItem()
                .transformToUni(i -> tx.send(new ProducerRecord<>(topic, "k" + i, "" + i)))
                .merge(100)
                .onItem()
                .ignoreAsUni();
    }

    /** Brokers confirm a transaction a moment before others can read it. */
    private static void assertHas(String topic, int count) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(values(topic)).hasSize(count));
    }

    private static List<String> values(String topic) {
        return records(topic).stream().map(ConsumerRecord::value).toList();
    }

    private static List<ConsumerRecord<String, String>> records(String topic) {
        return fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .readToEnd(topic, Start.earliest())
                .collect()
                .asList()
                .await()
                .atMost(TIMEOUT);
    }

    private static Producer<String, String> producer() {
        return fixture.client().producer(new StringSerializer(), new StringSerializer());
    }
}
