// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.helpers.test.AssertSubscriber;
import io.tailrace.client.BlockingWork;
import io.tailrace.client.ClientMeters;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.KafkaProperties;
import io.tailrace.client.Membership;
import io.tailrace.client.OnFailure;
import io.tailrace.client.Start;
import io.tailrace.client.Steering;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.LogLines;
import io.tailrace.testing.InMemoryBroker;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which failures count against a record, blocking transactions, and the reports of what would otherwise be lost. */
@Tag("slow")
class HandlerOperationsTest extends InMemoryFixture {

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final TopicPartition partition = new TopicPartition(orders, 0);
    private final List<String> seen = new CopyOnWriteArrayList<>();

    private static ProducerRecord<String, String> bill(String value) {
        return new ProducerRecord<>("bills", value);
    }

    private double count(String name) {
        return meters.get("tailrace.client." + name)
                .tags("group", group, "topic", orders)
                .counter()
                .count();
    }

    @ParameterizedTest
    @ValueSource(strings = {"atMost", "ifNoItem", "retry", "transactions"})
    void givingUpOnASendInAnOutageWritesItOnce(String how) {
        try (InMemoryBroker other = InMemoryBroker.start()) {
            TailraceClient writing = TailraceClient.create(vertx, ClientOptions.of(other.address()));
            await(writing.admin().createTopic("bills", 1));
            other.setReachable(false);
            Duration limit = Duration.ofMillis(600);
            AtomicInteger calls = new AtomicInteger();
            Uni<?> send = writing.producer(strings(), strings()).send(bill("pen"));
            Uni<?> work = Uni.createFrom().deferred(() -> calls.incrementAndGet() <= 2 ? send : done());
            var processing = consumer.process(group, orders);
            write("pen");
            run(
                    (switch (how) {
                        case "atMost" ->
                            processing.blocking(order -> work.await().atMost(limit));
                        case "ifNoItem" ->
                            process("records", order -> done().onItem()
                                    .delayIt()
                                    .by(Duration.ofMillis(1))
                                    .chain(() -> work)
                                    .ifNoItem()
                                    .after(limit)
                                    .fail());
                        case "retry" ->
                            processing
                                    .blocking(order -> await(
                                            work.replaceWithVoid().onFailure().recoverWithUni(send.replaceWithVoid())))
                                    .withTimeout(limit);
                        default -> process("transactions", order -> work).withTimeout(limit);
                    }));
            awaitCommitted(1);
            other.setReachable(true);
            await(send);
            assertThat(other.records("bills")).hasSize(1);
        }
    }

    @Test
    void aFailureOfTheWorkCountsAlthoughItPassesThroughTheClient() {
        write("transaction", "source");
        run(process(
                        "records",
                        how -> how.equals("source")
                                ? producer.sendAll(Multi.createFrom().failure(new ConnectException("database")))
                                : producer.inTransaction(tx -> {
                                    tx.send(bill("pen")).subscribe().with(sent -> {}, aborted -> {});
                                    return Uni.createFrom().failure(new ConnectException("database"));
                                }))
                .onFailure(OnFailure.deadLetter(dead)));
        awaitCommitted(2);
        assertThat(values(dead)).containsExactly("transaction", "source");
    }

    @Test
    void aSendThatNobodyAwaitsOutlivesItsCall() {
        write("good", "bad");
        run(consumer.process(group, orders)
                .blocking(order -> {
                    producer.send(bill(order.value())).subscribe().with(sent -> {}, failure::set);
                    assertThat(order.value()).isEqualTo("good");
                })
                .onFailure(OnFailure.skip()));
        assertThat(read("bills", 2)).extracting(ConsumerRecord::value).containsExactly("good", "bad");
    }

    @ParameterizedTest
    @ValueSource(strings = {"blocking", "records", "batches", "transactions"})
    void aDroppedWriteFailsTheProcessingWhateverTheRule(String mode) {
        new ClientMeters(client).bindTo(meters);
        write("dropped");
        var processing = mode.equals("blocking")
                ? consumer.process(group, orders).blocking(order -> {
                    var unused = producer.send(bill(order.value()));
                })
                : process(mode, order -> {
                    var unused = producer.send(bill(order));
                    return done();
                });

        assertThatThrownBy(() -> await(processing.onFailure(OnFailure.skip()).run()))
                .hasMessageContaining("has called Producer.send")
                .hasMessageContaining("await the Uni");
        assertThat(await(client.admin().committed(group)).getOrDefault(partition, 0L))
                .isZero();
        assertThat(await(client.health()).failedGroups()).contains(group);
        assertThat(count("unsubscribed.writes")).isEqualTo(1);
    }

    @Test
    void aDroppedSendAbortsItsTransaction() {
        assertThatThrownBy(() -> await(producer.inTransaction(tx -> {
                    var unused = tx.send(bill("dropped"));
                    return tx.send(bill("returned"));
                })))
                .hasMessageContaining("has called OpenTransaction.send");
        assertThat(values("bills")).isEmpty();
    }

    @Test
    void deletedRecordsFailAGroupOrAreReported() {
        new ClientMeters(client).bindTo(meters);
        write("a", "b", "c", "d");
        await(client.admin().resetOffsets(group, orders, Start.at(Map.of(partition, 1L))));
        await(client.admin().deleteRecords(Map.of(partition, 3L)));
        String gap = "offsets 1 to 2 of " + partition + " were deleted";

        assertThatThrownBy(() ->
                        await(consumer.process(group, orders, order -> done()).run()))
                .isInstanceOf(OffsetOutOfRangeException.class)
                .hasMessageContaining(gap)
                .hasMessageContaining("skipDeletedRecords()");
        assertThat(await(client.health()).failedGroups()).contains(group);

        try (LogLines log = new LogLines("io.tailrace.client")) {
            run(consumer.skipDeletedRecords().process(group, orders, order -> done()));
            awaitCommitted(4);
            assertThat(log.messages()).anyMatch(line -> line.startsWith("group " + group + ": " + gap));
        }
        assertThat(count("deleted.unread")).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"earliest", "latest"})
    void aChosenOffsetResetKeepsKafkasMeaning(String reset) {
        write("a", "b", "c", "d");
        await(client.admin().resetOffsets(group, orders, Start.at(Map.of(partition, 1L))));
        await(client.admin().deleteRecords(Map.of(partition, 3L)));
        Membership membership =
                new KafkaProperties(Map.of("auto.offset.reset", reset)).apply(Membership.of(group, orders));

        assertThatThrownBy(() ->
                        await(consumer.failOnDeletedRecords().join(membership).toUni()))
                .isInstanceOf(OffsetOutOfRangeException.class);
        run(consumer.process(membership, order -> done().invoke(() -> seen.add(order.value()))));
        awaitCommitted(4);
        assertThat(seen).isEqualTo(reset.equals("earliest") ? List.of("d") : List.of());
    }

    @Test
    void onlyAnEarliestStartMayBeDeletedBeforeItsFirstFetch() {
        write("a", "b", "c");
        Steering steering = new Steering();
        consumer.read(orders, Start.latest(), steering)
                .subscribe()
                .with(order -> seen.add(order.value()), failure::set);
        await(() ->
                await(steering.pause(partition).replaceWith(true).onFailure().recoverWithItem(false)));
        // The pause keeps the stream between the lookup of its start and its first fetch.
        await(steering.seek(partition, Start.earliest()));
        await(client.admin().deleteRecords(Map.of(partition, 2L)));
        await(steering.resume(partition));
        await(() -> seen.contains("c"));

        assertThatThrownBy(() -> await(
                        consumer.read(orders, Start.at(Map.of(partition, 0L))).toUni()))
                .isInstanceOf(OffsetOutOfRangeException.class)
                .hasMessageContaining("Start.earliest()");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSnapshotIsCompleteOrFails(boolean hasTime) {
        IntStream.range(0, 20).forEach(i -> write("x".repeat(200_000)));
        AssertSubscriber<Long> reader = consumer.readToEnd(orders, Start.earliest())
                .map(ConsumerRecord::offset)
                .subscribe()
                .withSubscriber(AssertSubscriber.create(1));
        reader.awaitItems(1, TIMEOUT);
        if (hasTime) {
            client.close(TIMEOUT).subscribe().with(closed -> {});
            assertThat(reader.request(Long.MAX_VALUE).awaitCompletion(TIMEOUT).getItems())
                    .hasSize(20);
        } else {
            await(client.close(Duration.ofMillis(20)));
            reader.request(Long.MAX_VALUE)
                    .awaitFailure(TIMEOUT)
                    .assertFailedWith(IllegalStateException.class, "closed");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void blockingTransactionsCommitEachSendOnce(boolean isBatch) {
        write("pen", "bad", "awaited");
        BlockingWork.InTransaction<ConsumerRecord<String, String>, String, String> work = (order, tx) -> {
            Uni<?> sent = tx.send(bill(order.value()));
            if (order.value().equals("bad")) {
                throw new IOException("no such article");
            } else if (order.value().equals("awaited")) {
                await(sent);
            }
        };
        var processing = consumer.process(group, orders).onFailure(OnFailure.deadLetter(dead));
        run(
                isBatch
                        ? processing.inBlockingTransactionalBatches(producer, 3, (batch, tx) -> {
                            for (var order : batch) {
                                work.accept(order, tx);
                            }
                        })
                        : processing.inBlockingTransactions(producer, work));
        awaitCommitted(3);
        await(() -> values("bills").size() >= 2 && !values(dead).isEmpty());
        assertThat(values("bills")).containsExactly("pen", "awaited");
        assertThat(values(dead)).containsExactly("bad");
    }

    @Test
    void aBlockingTransactionAbortsWhenItsWorkOrASendFails() {
        assertThatThrownBy(() -> producer.inBlockingTransaction(tx -> {
                    await(tx.send(bill("thrown")));
                    throw new IOException("no");
                }))
                .hasCauseInstanceOf(IOException.class);
        assertThatThrownBy(() -> producer.inBlockingTransaction(tx -> {
                    tx.send(bill("beside a bad one"));
                    tx.send(new ProducerRecord<>("bills", 9, "k", "v"));
                }))
                .hasMessageContaining("not 9");
        producer.inBlockingTransaction(tx -> tx.send(bill("kept")));
        assertThat(read("bills", 1).getFirst().value()).isEqualTo("kept");
    }

    /** Nobody awaits the last send, so it fails while the commit waits for the writer. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTransactionAbortsWhenItsLastSendFailsDuringTheCommit(boolean isRejectedByBroker) {
        assertThatThrownBy(() -> producer.inBlockingTransaction(tx -> {
                    await(tx.send(bill("debit")));
                    if (isRejectedByBroker) {
                        broker.rejectNextWrite("bills", new InvalidRecordException("no credit"));
                        tx.send(bill("credit"));
                    } else {
                        tx.send(new ProducerRecord<>("bills", 9, "k", "credit"));
                    }
                }))
                .hasStackTraceContaining(isRejectedByBroker ? "InvalidRecordException" : "not 9");
        producer.inBlockingTransaction(tx -> tx.send(bill("marker")));
        assertThat(values("bills")).containsExactly("marker");
    }

    @Test
    void theLagIsUnknownUntilAMemberHasItsPositions() {
        write("a", "b");
        run(consumer.process(group, orders, order -> Uni.createFrom().nothing()));
        await(() -> {
            var health = await(client.health());
            assertThat(health.lag() == 2).isEqualTo(health.isLagKnown());
            return health.isLagKnown();
        });
    }

    @Test
    void aCallbackGetsTheKeyOfAnUnreadableValue() {
        write("bad");
        run(client.consumer(strings(), new LongDeserializer())
                .process(group, orders, order -> done())
                .onFailure(OnFailure.recoverBlocking((order, cause) -> seen.add(order.key() + "=" + order.value()))));
        awaitCommitted(1);
        assertThat(seen).containsExactly("k=null");
    }

    @Test
    void skippingAStuckRecordRepeatsNoFinishedOne() {
        List.of("stuck", "a", "stuck", "b").forEach(key -> broker.write(orders, key, ""));
        var processing = consumer.process(group, orders)
                .blocking(order -> {
                    assertThat(order.offset()).isPositive();
                    seen.add(order.key() + order.offset());
                })
                .byKey()
                .onFailure(OnFailure.retry(1, Duration.ofHours(1)));
        run(processing);
        await(() -> seen.size() == 2);
        await(client.leaveGroups(TIMEOUT));

        assertThatThrownBy(() -> await(client.admin().skipRecord(group, partition, 2)))
                .hasMessageContaining("is at 0");
        await(client.admin().skipRecord(group, partition, 0));
        await(client.admin().skipRecord(group, partition, 0));
        run(processing);
        awaitCommitted(4);
        assertThat(seen).containsExactlyInAnyOrder("a1", "b3", "stuck2");
    }
}
