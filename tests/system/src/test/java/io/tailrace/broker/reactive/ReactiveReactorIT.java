// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.broker.AnyBroker.name;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.UnixOperatingSystemMXBean;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.Start;
import io.tailrace.client.reactor.KafkaReceiver;
import io.tailrace.client.reactor.KafkaSender;
import io.tailrace.client.reactor.ReceiverOptions;
import io.tailrace.client.reactor.ReceiverPartition;
import io.tailrace.client.reactor.ReceiverRecord;
import io.tailrace.client.reactor.SenderOptions;
import io.tailrace.client.reactor.SenderRecord;
import io.tailrace.client.reactor.SenderResult;
import io.tailrace.client.reactor.TransactionManager;
import io.tailrace.support.TestOptions;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Programs that were written for Reactor Kafka. */
@Isolated("it counts the open files of the whole process")
class ReactiveReactorIT {

    /** No longer than the transaction timeout, which must not be the reason that a transaction ends. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** {@code -Dtailrace.full=true} opens and closes more of them. */
    private static final int STREAMS = TestOptions.size(20, 300);

    @RegisterExtension
    private static final ReactiveFixture fixture = new ReactiveFixture();

    @Test
    void recordsAreWrittenAndRead() {
        String topic = name("fluxes");
        fixture.broker().topic(topic, 2);
        KafkaSender<String, String> sender = KafkaSender.create(SenderOptions.create(
                Map.of("bootstrap.servers", fixture.broker().address())));
        List<Integer> written = sender.send(
                        Flux.range(0, 1_000).map(i -> SenderRecord.create(topic, null, null, "k" + i % 10, "v" + i, i)))
                .map(SenderResult::correlationMetadata)
                .collectList()
                .block(TIMEOUT);
        assertThat(written).hasSize(1_000).doesNotHaveDuplicates();

        List<String> read = receiver(topic)
                .receive()
                .doOnNext(record -> record.receiverOffset().acknowledge())
                .map(ConsumerRecord::value)
                .take(1_000)
                .collectList()
                .block(TIMEOUT);
        assertThat(read).hasSize(1_000).doesNotHaveDuplicates();
        await().atMost(TIMEOUT)
                .until(() -> committed(topic).await().atMost(TIMEOUT).values().stream()
                                .mapToLong(offset -> offset)
                                .sum()
                        == 1_000);
        sender.close().block(TIMEOUT);
    }

    @Test
    void aChainThatEndsWithCloseWritesItsRecordsFirst() {
        String topic = name("closing");
        fixture.broker().topic(topic, 1);
        KafkaSender<String, String> sender = KafkaSender.create(SenderOptions.create(serializing()));
        AtomicInteger written = new AtomicInteger();

        sender.send(Flux.range(0, 10).map(i -> record(topic, "v" + i)))
                .doOnNext(result -> written.addAndGet(result.exception() == null ? 1 : 0))
                .then(sender.close())
                .block(TIMEOUT);

        assertThat(written).hasValue(10);
    }

    private static Map<String, Object> serializing() {
        return Map.of(
                "bootstrap.servers", fixture.broker().address(),
                "key.serializer", StringSerializer.class,
                "value.serializer", StringSerializer.class);
    }

    @Test
    void connectionsEndWithTheStreamOrTheSenderThatOpenedThem() {
        String topic = name("browsers");
        fixture.broker().topic(topic, 1);
        write(topic, 1);
        // As Spring Boot gives them
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                List.of(fixture.broker().address()),
                "group.id",
                topic,
                "auto.offset.reset",
                "earliest");
        KafkaReceiver<String, String> receiver = KafkaReceiver.create(
                ReceiverOptions.<String, String>create(settings).subscription(List.of(topic)));
        receiver.receive().blockFirst(TIMEOUT);
        long before = openFiles();
        for (int i = 0; i < STREAMS; i++) {
            receiver.receive().blockFirst(TIMEOUT);
            KafkaSender<String, String> sender = KafkaSender.create(SenderOptions.create(settings));
            sender.send(Flux.just(record(topic, "a"))).blockLast(TIMEOUT);
            sender.close();
        }
        await().atMost(TIMEOUT).until(() -> openFiles() < before + 20);
        System.out.printf("%d open files before %d streams, %d after%n", before, STREAMS, openFiles());
    }

    private static long openFiles() {
        return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getOpenFileDescriptorCount();
    }

    @Test
    void aStreamIsReadyWhenItHasItsPartitionsAndMaySeekThere() {
        String topic = name("ready");
        fixture.broker().topic(topic, 2);
        write(topic, 1);
        List<String> revoked = new CopyOnWriteArrayList<>();
        ReceiverOptions<String, String> options = ReceiverOptions.<String, String>create(Map.of("group.id", topic))
                .subscription(List.of(topic))
                .addRevokeListener(partitions -> partitions.forEach(it -> revoked.add(it.toString())));
        AtomicInteger assigned = new AtomicInteger();
        CompletableFuture<List<String>> written = KafkaReceiver.create(
                        fixture.client(),
                        options.addAssignListener(partitions -> assigned.addAndGet(partitions.size())))
                .receive()
                .map(ConsumerRecord::value)
                .take(10)
                .collectList()
                .toFuture();
        await().atMost(TIMEOUT).until(() -> assigned.get() == 2);
        write(topic, 10);
        assertThat(written.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join())
                .hasSize(10)
                .doesNotHaveDuplicates();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(revoked).containsExactlyInAnyOrder(topic + "-0", topic + "-1"));
        assertThat(KafkaReceiver.create(
                                fixture.client(),
                                options.addAssignListener(
                                        partitions -> partitions.forEach(ReceiverPartition::seekToBeginning)))
                        .receive()
                        .take(11)
                        .collectList()
                        .block(TIMEOUT))
                .hasSize(11);
    }

    @Test
    void aProgramChoosesPartitionsAndAsksAndSteersTheStream() {
        String topic = name("chosen");
        fixture.broker().topic(topic, 2);
        write(topic, 20);
        TopicPartition chosen = new TopicPartition(topic, 1);
        KafkaReceiver<String, String> receiver =
                KafkaReceiver.create(options(topic).assignment(List.of(chosen)));
        assertThatThrownBy(() -> receiver.doOnConsumer(Consumer::assignment).block(TIMEOUT))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("no stream is open");
        List<ReceiverRecord<String, String>> received = new CopyOnWriteArrayList<>();
        var reading = receiver.receive().subscribe(received::add);
        long end = Objects.requireNonNull(receiver.doOnConsumer(consumer -> consumer.endOffsets(List.of(chosen)))
                .block(TIMEOUT)
                .get(chosen));
        await().atMost(TIMEOUT).until(() -> received.size() == end);
        assertThat(received).allMatch(record -> record.partition() == 1);
        received.get(0).receiverOffset().commit().block(TIMEOUT);
        assertThat(receiver.doOnConsumer(consumer -> {
                            consumer.pause(List.of(chosen));
                            consumer.seekToBeginning(List.of(chosen));
                            return List.of(
                                    consumer.assignment(),
                                    consumer.paused(),
                                    consumer.partitionsFor(topic).size(),
                                    consumer.committed(Set.of(chosen))
                                            .get(chosen)
                                            .offset());
                        })
                        .block(TIMEOUT))
                .isEqualTo(List.of(Set.of(chosen), Set.of(chosen), 2, 1L));
        assertThat(received).hasSize((int) end);
        receiver.doOnConsumer(consumer -> {
                    consumer.resume(List.of(chosen));
                    return true;
                })
                .block(TIMEOUT);
        await().atMost(TIMEOUT).until(() -> received.size() == 2 * end);
        reading.dispose();
    }

    @Test
    void toAcknowledgeTheLastOfSeveralRecordsIsEnoughWhereNoneIsDeferred() {
        String topic = name("sampled");
        fixture.broker().topic(topic, 1);
        write(topic, 10);
        KafkaReceiver.create(options(topic).subscription(List.of(topic)).maxDeferredCommits(0))
                .receive()
                .buffer(5)
                .concatMap(some -> some.get(4).receiverOffset().commit().thenReturn(some))
                .take(2)
                .blockLast(TIMEOUT);
        assertThat(committed(topic).await().atMost(TIMEOUT)).containsValue(10L);
    }

    @Test
    void offsetsThatAProgramSendsCountWithTheTransaction() {
        String orders = name("sent-offsets");
        fixture.broker().topic(orders, 1);
        write(orders, 5);
        TopicPartition partition = new TopicPartition(orders, 0);
        List<String> senders = new CopyOnWriteArrayList<>();
        KafkaSender<String, String> sender = KafkaSender.create(SenderOptions.<String, String>create(settings(orders))
                .producerListener(new SenderOptions.ProducerListener() {

                    @Override
                    public void producerAdded(String id, Producer<?, ?> producer) {
                        senders.add(id + " " + producer.partitionsFor(orders).size());
                    }
                }));
        assertThat(senders).containsExactly("tailrace 1");
        TransactionManager transactions = sender.transactionManager();
        List<Long> offsets = new CopyOnWriteArrayList<>();
        var reading = KafkaReceiver.create(options(orders).subscription(List.of(orders)))
                .receive()
                .subscribe(record -> offsets.add(record.offset()));
        await().atMost(TIMEOUT).until(() -> offsets.size() == 5);
        for (int i = 1; i <= 2; i++) {
            transactions
                    .begin()
                    .then(transactions.sendOffsets(Map.of(partition, new OffsetAndMetadata(2 * i)), orders))
                    .then(i == 1 ? transactions.commit() : transactions.abort())
                    .block(TIMEOUT);
        }
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(committed(orders).await().atMost(TIMEOUT)).containsEntry(partition, 2L));
        reading.dispose();
        sender.close().block(TIMEOUT);
    }

    @Test
    void anOutboundWritesItsStreamsInTheirOrderAndBatchesAreReceived() {
        String topic = name("outbound");
        fixture.broker().topic(topic, 1);
        KafkaSender.create(fixture.client(), SenderOptions.<String, String>create())
                .createOutbound()
                .send(Flux.just("a", "b").map(value -> new ProducerRecord<>(topic, value)))
                .sendTransactionally(Flux.just(Flux.just("c", "d").map(value -> new ProducerRecord<>(topic, value))))
                .then()
                .block(TIMEOUT);
        assertThat(receiver(topic)
                        .receiveBatch()
                        .concatMap(records -> records)
                        .map(ConsumerRecord::value)
                        .take(4)
                        .collectList()
                        .block(TIMEOUT))
                .containsExactly("a", "b", "c", "d");
    }

    @Test
    void aSenderReportsTheResultOfEachRecord() {
        String topic = name("small");
        fixture.broker().topic(topic, 1, "max.message.bytes", "1000");
        List<String> results = KafkaSender.create(
                        fixture.client(), SenderOptions.<String, String>create().stopOnError(false))
                .send(Flux.just("a", "b".repeat(5_000), "c").map(value -> record(topic, value)))
                .map(result -> result.correlationMetadata() + (result.exception() == null ? " written" : " refused"))
                .collectList()
                .block(TIMEOUT);
        assertThat(results).containsExactlyInAnyOrder("a written", "b refused", "c written");
    }

    @Test
    void aCommitIsKnownToTheGroupWhenItCompletes() {
        String topic = name("commits");
        fixture.broker().topic(topic, 1);
        write(topic, 5);
        TopicPartition partition = new TopicPartition(topic, 0);
        List<ReceiverRecord<String, String>> all = new CopyOnWriteArrayList<>();
        List<Long> committed = receiver(topic)
                .receive()
                .doOnNext(all::add)
                .concatMap(record -> record.offset() == 3
                        ? Mono.just(3L) // left open
                        : record.receiverOffset()
                                .commit()
                                .then(Mono.fromCompletionStage(
                                        () -> committed(topic).subscribeAsCompletionStage()))
                                .map(offsets -> offsets.get(partition)))
                .take(4)
                .collectList()
                .block(TIMEOUT);
        assertThat(committed).containsExactly(1L, 2L, 3L, 3L);
        all.get(0).receiverOffset().commit().block(TIMEOUT);
        assertThatThrownBy(() -> all.get(3).receiverOffset().commit().block(TIMEOUT))
                .isInstanceOf(CommitFailedException.class)
                .hasMessageContaining("offset 3");
        assertThat(receiver(topic)
                        .receiveAtmostOnce()
                        .take(2)
                        .map(ConsumerRecord::offset)
                        .collectList()
                        .block(TIMEOUT))
                .containsExactly(3L, 4L);
    }

    @Test
    void eachInnerStreamIsATransaction() {
        String topic = name("wholes");
        fixture.broker().topic(topic, 2, "max.message.bytes", "1000");
        KafkaSender<String, String> sender = KafkaSender.create(
                fixture.client(), SenderOptions.<String, String>create().producerProperty("transactional.id", topic));
        List<Flux<SenderRecord<String, String, String>>> batches = List.of(
                Flux.just("a", "b").map(value -> record(topic, value)),
                Flux.just("c", "x".repeat(5_000)).map(value -> record(topic, value)),
                Flux.just("d").map(value -> record(topic, value)));
        List<String> results = new CopyOnWriteArrayList<>();
        assertThatThrownBy(() -> sender.sendTransactionally(Flux.fromIterable(batches))
                        .concatMap(written -> written.map(SenderResult::correlationMetadata))
                        .doOnNext(results::add)
                        .blockLast(TIMEOUT))
                .isInstanceOf(RecordTooLargeException.class);
        assertThat(results).containsExactlyInAnyOrder("a", "b");
        sender.sendTransactionally(Flux.just(batches.get(2))).blockLast(TIMEOUT);
        assertThat(transacted(topic, 3)).containsExactlyInAnyOrder("a", "b", "d");
    }

    @Test
    void transformsEachRecordExactlyOnceDespiteFailures() {
        String orders = name("orders");
        String bills = name("bills");
        fixture.broker().topic(orders, 2);
        fixture.broker().topic(bills, 1);
        write(orders, 2_000);
        KafkaSender<String, String> sender = KafkaSender.create(SenderOptions.create(settings(orders)));
        TransactionManager transactions = sender.transactionManager();
        AtomicInteger begun = new AtomicInteger();
        AtomicInteger done = new AtomicInteger();
        var billing = receiver(orders)
                .receiveExactlyOnce(transactions)
                .concatMap(some -> sender.send(some.map(order -> {
                            if (begun.incrementAndGet() % 700 == 0) {
                                throw new ArithmeticException("no bill");
                            }
                            return record(bills, order.value());
                        }))
                        .count()
                        .flatMap(count -> transactions.commit().thenReturn(count)))
                .doOnNext(count -> done.addAndGet(count.intValue()))
                .onErrorResume(failure -> transactions.abort().then(Mono.error(failure)))
                .retry()
                .subscribe();
        await().atMost(TIMEOUT).until(() -> done.get() >= 2_000);
        billing.dispose();
        sender.close().block(TIMEOUT);
        assertThat(begun).hasValueGreaterThan(2_000);
        assertThat(transacted(bills, 2_000)).hasSize(2_000).doesNotHaveDuplicates();
    }

    private static SenderRecord<String, String, String> record(String topic, String value) {
        return SenderRecord.create(topic, null, null, null, value, value.substring(0, 1));
    }

    private static void write(String topic, int records) {
        KafkaSender.create(fixture.client(), SenderOptions.<String, String>create())
                .send(Flux.range(0, records).map(i -> SenderRecord.create(topic, null, null, "k" + i, "v" + i, i)))
                .blockLast(TIMEOUT);
    }

    private static Map<String, Object> settings(String group) {
        return Map.of(
                "bootstrap.servers", fixture.broker().address(), "group.id", group, "auto.offset.reset", "earliest");
    }

    private static ReceiverOptions<String, String> options(String group) {
        return ReceiverOptions.create(settings(group));
    }

    /** Of a group that is named as the topic. */
    private static KafkaReceiver<String, String> receiver(String topic) {
        return KafkaReceiver.create(options(topic).subscription(List.of(topic)));
    }

    /** Brokers confirm a transaction a moment before others can read it. */
    private static List<String> transacted(String topic, int count) {
        return await().atMost(TIMEOUT).until(() -> values(topic), values -> values.size() >= count);
    }

    private static List<String> values(String topic) {
        return fixture.client()
                .consumer(new StringDeserializer(), new StringDeserializer())
                .readToEnd(topic, Start.earliest())
                .map(ConsumerRecord::value)
                .collect()
                .asList()
                .await()
                .atMost(TIMEOUT);
    }

    private static Uni<Map<TopicPartition, Long>> committed(String group) {
        return fixture.client().admin().committed(group);
    }
}
