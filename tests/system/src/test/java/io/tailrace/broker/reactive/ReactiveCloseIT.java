// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.broker.AnyBroker.name;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.smallrye.mutiny.subscription.Cancellable;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.Delivery;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.TestOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Clients that close in the middle of everything, one after the other: each goes on where the one before has ended. */
class ReactiveCloseIT {

    private static final int CLIENTS = 12;
    private static final int PARTITIONS = 3;
    /** Shorter than the delivery timeout, which must not be the reason that a send ends. */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final String TOPIC = name("work");
    private static final String WHOLES = name("wholes");
    private static final String JOINED = name("joined");
    private static final String WORKED = name("worked");

    @RegisterExtension
    private static final ReactiveFixture fixture = new ReactiveFixture();

    @BeforeAll
    static void write() {
        fixture.broker().topic(TOPIC, PARTITIONS);
        fixture.broker().topic(WHOLES, 1);
        producer(fixture.client()).sendAll(records(10_000)).await().atMost(TIMEOUT);
    }

    @Test
    void closeEndsEveryOperationAndLosesNoAcknowledgement() {
        long first = TestOptions.seed();
        for (long seed = first; seed < first + CLIENTS; seed++) {
            try {
                new Service(new Random(seed)).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("-Dtailrace.seed=" + seed, e);
            }
        }
    }

    private static String topicWithARecord(String prefix) {
        String topic = name(prefix);
        fixture.broker().topic(topic, 1);
        producer(fixture.client())
                .send(new ProducerRecord<>(topic, "open"))
                .await()
                .atMost(TIMEOUT);
        return topic;
    }

    /** A group waits 45 seconds for a member that has not left. */
    @Test
    void aClientThatClosesAtOnceStillLeavesItsGroup() {
        String topic = topicWithARecord("haste");
        for (int i = 0; i < 10; i++) {
            TailraceClient own = TailraceClient.create(
                    fixture.vertx(), ClientOptions.of(fixture.broker().address()));
            own.consumer(new StringDeserializer(), new StringDeserializer())
                    .join(topic, topic)
                    .subscribe()
                    .withSubscriber(AssertSubscriber.create(1))
                    .awaitItems(1, Duration.ofSeconds(20));
            own.close(Duration.ofMillis(1 + i)).await().atMost(TIMEOUT);
        }
    }

    /** As with a program that is stopped, and with a verticle that is redeployed. */
    @Test
    void aMemberLeavesWithItsVerticleAndWithVertx() {
        String topic = topicWithARecord("redeployed");
        for (int i = 0; i < 6; i++) {
            Vertx own = Vertx.vertx();
            AssertSubscriber<Delivery<String, String>> reading = AssertSubscriber.create(1);
            Runnable join = () -> TailraceClient.create(
                            own, ClientOptions.of(fixture.broker().address()))
                    .consumer(new StringDeserializer(), new StringDeserializer())
                    .join(topic, topic)
                    .subscribe()
                    .withSubscriber(reading);
            if (i % 3 == 0) {
                join.run();
            } else {
                String verticle = BrokerFixture.await(own.deployVerticle(context -> {
                    join.run();
                    return Future.succeededFuture();
                }));
                reading.awaitItems(1, Duration.ofSeconds(20));
                if (i % 3 == 1) {
                    BrokerFixture.await(own.undeploy(verticle));
                }
            }
            reading.awaitItems(1, Duration.ofSeconds(20));
            BrokerFixture.await(own.close());
        }
    }

    @Test
    void aTransactionThatHasBegunIsLetToItsEnd() {
        String topic = fixture.broker().topic(name("late"), 1).topic();
        TailraceClient own = TailraceClient.create(
                fixture.vertx(), ClientOptions.of(fixture.broker().address()));
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<?> whole = producer(own)
                .inTransaction(tx -> {
                    begun.complete(null);
                    return Uni.createFrom()
                            .voidItem()
                            .onItem()
                            .delayIt()
                            .by(Duration.ofMillis(300))
                            .chain(() -> tx.send(new ProducerRecord<>(topic, "late")));
                })
                .subscribeAsCompletionStage();
        begun.join();
        own.close(TIMEOUT).await().atMost(TIMEOUT);
        assertThat(whole).succeedsWithin(TIMEOUT);
    }

    @Test
    void aSilentStreamOfRecordsFailsAndIsCancelled() {
        TailraceClient own = TailraceClient.create(
                fixture.vertx(), ClientOptions.of(fixture.broker().address()));
        CompletableFuture<Void> asked = new CompletableFuture<>();
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        Multi<ProducerRecord<String, String>> silent = Multi.createFrom()
                .<ProducerRecord<String, String>>nothing()
                .onRequest()
                .invoke(() -> asked.complete(null))
                .onCancellation()
                .invoke(() -> cancelled.complete(null));
        CompletableFuture<Long> stream = producer(own).sendAll(silent).subscribeAsCompletionStage();
        assertThat(asked).succeedsWithin(TIMEOUT);

        own.close(TIMEOUT).await().atMost(TIMEOUT);

        await().atMost(Duration.ofSeconds(20)).until(stream::isDone);
        assertThat(stream.exceptionNow()).hasMessage("the client is closed");
        assertThat(cancelled).succeedsWithin(TIMEOUT);
    }

    @Test
    void aSilentStreamThatBeginsAfterTheCloseFails() {
        TailraceClient own = TailraceClient.create(
                fixture.vertx(), ClientOptions.of(fixture.broker().address()));
        Producer<String, String> producer = producer(own);
        own.close(TIMEOUT).await().atMost(TIMEOUT);

        CompletableFuture<Long> stream =
                producer.sendAll(Multi.createFrom().nothing()).subscribeAsCompletionStage();

        await().atMost(TIMEOUT).until(stream::isDone);
        assertThat(stream.exceptionNow()).hasMessage("the client is closed");
    }

    @Test
    void aStreamThatIsCancelledBeforeItsSubscriptionCancelsItsSource() {
        CompletableFuture<Void> cancelled = new CompletableFuture<>();
        CompletableFuture<Flow.Subscriber<? super ProducerRecord<String, String>>> subscriber =
                new CompletableFuture<>();
        Multi<ProducerRecord<String, String>> late =
                Multi.createFrom().<ProducerRecord<String, String>>safePublisher(subscriber::complete);
        Cancellable stream =
                producer(fixture.client()).sendAll(late).subscribe().with(count -> {});
        assertThat(subscriber).succeedsWithin(TIMEOUT);

        stream.cancel();
        Multi.createFrom()
                .<ProducerRecord<String, String>>nothing()
                .onCancellation()
                .invoke(() -> cancelled.complete(null))
                .subscribe(subscriber.resultNow());

        assertThat(cancelled).succeedsWithin(TIMEOUT);
    }

    /** Reads in two ways, and writes in three, until it is closed. */
    private static final class Service {

        private final TailraceClient client = TailraceClient.create(
                fixture.vertx(), ClientOptions.of(fixture.broker().address()));
        private final Random random;
        private final boolean isPatient;
        private final int left;
        private final int slow;
        private final Map<TopicPartition, Long> joinedAt = committed(JOINED);
        private final Map<TopicPartition, Long> workedAt = committed(WORKED);
        private final Set<List<Object>> acknowledged = ConcurrentHashMap.newKeySet();
        private final Set<List<Object>> done = ConcurrentHashMap.newKeySet();
        private final AtomicInteger begun = new AtomicInteger();

        Service(Random random) {
            this.random = random;
            this.isPatient = random.nextBoolean();
            this.left = isPatient ? -1 : random.nextInt(100); // a patient reader waits for each record
            this.slow = random.nextInt(20);
        }

        void run() {
            Producer<String, String> producer = producer(client);
            List<CompletableFuture<?>> written = new ArrayList<>();
            for (int i = random.nextInt(200); i > 0; i--) {
                written.add(producer.send(new ProducerRecord<>(TOPIC, "single")).subscribeAsCompletionStage());
            }
            AtomicBoolean isTaken = new AtomicBoolean();
            CompletableFuture<Long> stream = producer.sendAll(
                            records(random.nextInt(2_000)).onCompletion().invoke(() -> isTaken.set(true)))
                    .subscribeAsCompletionStage();
            written.add(producer.inTransaction(tx -> tx.send(new ProducerRecord<>(WHOLES, "whole")))
                    .subscribeAsCompletionStage());
            Consumer<String, String> consumer = client.consumer(new StringDeserializer(), new StringDeserializer());
            int demand = 1 + random.nextInt(500);
            AssertSubscriber<ConsumerRecord<String, String>> reader =
                    consumer.read(TOPIC, Start.earliest()).subscribe().withSubscriber(AssertSubscriber.create(demand));
            AssertSubscriber<Delivery<String, String>> member = consumer.join(JOINED, TOPIC)
                    .onItem()
                    .transformToUni(this::acknowledge)
                    .merge(1 + random.nextInt(30))
                    .subscribe()
                    .withSubscriber(AssertSubscriber.create(demand));
            CompletableFuture<Void> work = consumer.process(WORKED, TOPIC, this::work)
                    .inParallel(1 + random.nextInt(30))
                    .run()
                    .subscribeAsCompletionStage();

            int enough = random.nextInt(demand);
            await().atMost(TIMEOUT).until(() -> acknowledged.size() + begun.get() >= enough);
            boolean isCancelled = random.nextInt(4) == 0;
            if (isCancelled) {
                member.cancel();
            }
            if (isTaken.get()) { // else the stream might be endless, so the client does not wait for it
                written.add(stream);
            }
            Duration timeout = isPatient ? TIMEOUT : Duration.ZERO;
            client.close(timeout).await().atMost(TIMEOUT);

            int atTheEnd = begun.get();
            await().atMost(TIMEOUT).until(() -> written.stream().allMatch(CompletableFuture::isDone) && work.isDone());
            await().atMost(TIMEOUT).until(stream::isDone);
            if (isPatient && stream.isCompletedExceptionally()) {
                assertThat(stream.exceptionNow()).hasMessage("the client is closed");
            }
            reader.request(Long.MAX_VALUE);
            await().atMost(TIMEOUT).until(() -> hasEnded(reader));
            member.request(Long.MAX_VALUE);
            await().atMost(TIMEOUT).until(() -> isCancelled || hasEnded(member));
            assertThat(committed(JOINED)).isEqualTo(goOn(joinedAt, acknowledged));
            assertThat(begun).as("nothing begins after the end").hasValue(atTheEnd);
            if (isPatient) {
                assertThat(written).noneMatch(CompletableFuture::isCompletedExceptionally);
                assertThat(done).hasSize(atTheEnd);
                assertThat(committed(WORKED)).isEqualTo(goOn(workedAt, done));
            } else {
                Map<TopicPartition, Long> most = goOn(workedAt, done);
                assertThat(committed(WORKED))
                        .allSatisfy((partition, offset) -> assertThat(offset).isLessThanOrEqualTo(most.get(partition)));
            }
        }

        private Uni<Delivery<String, String>> acknowledge(Delivery<String, String> delivery) {
            ConsumerRecord<String, String> record = delivery.record();
            return later(record).map(now -> {
                if (record.offset() % 100 != left && delivery.tryAcknowledge()) {
                    acknowledged.add(key(record));
                }
                return delivery;
            });
        }

        private Uni<Void> work(ConsumerRecord<String, String> record) {
            begun.incrementAndGet();
            return later(record).invoke(now -> done.add(key(record)));
        }

        private Uni<Void> later(ConsumerRecord<String, String> record) {
            Uni<Void> now = Uni.createFrom().voidItem();
            return record.offset() % 20 == slow ? now.onItem().delayIt().by(Duration.ofMillis(2)) : now;
        }
    }

    private static boolean hasEnded(AssertSubscriber<?> stream) {
        return stream.hasCompleted() || stream.getFailure() != null;
    }

    private static List<Object> key(ConsumerRecord<?, ?> record) {
        return List.of(new TopicPartition(record.topic(), record.partition()), record.offset());
    }

    /** Up to the first record that is not among these. */
    private static Map<TopicPartition, Long> goOn(Map<TopicPartition, Long> from, Set<List<Object>> these) {
        Map<TopicPartition, Long> to = new ConcurrentHashMap<>(from);
        to.replaceAll((partition, offset) -> {
            long next = offset;
            while (these.contains(List.of(partition, next))) {
                next++;
            }
            return next;
        });
        return to;
    }

    private static Map<TopicPartition, Long> committed(String group) {
        Map<TopicPartition, Long> all = new ConcurrentHashMap<>(
                fixture.client().admin().committed(group).await().atMost(TIMEOUT));
        for (int partition = 0; partition < PARTITIONS; partition++) {
            all.putIfAbsent(new TopicPartition(TOPIC, partition), 0L);
        }
        return all;
    }

    private static Multi<ProducerRecord<String, String>> records(int count) {
        return Multi.createFrom().range(0, count).map(i -> new ProducerRecord<>(TOPIC, "k" + i, "v" + i));
    }

    private static Producer<String, String> producer(TailraceClient of) {
        return of.producer(new StringSerializer(), new StringSerializer());
    }
}
