// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import static io.tailrace.client.OnFailure.deadLetter;
import static io.tailrace.client.OnFailure.recover;
import static io.tailrace.client.OnFailure.recoverBlocking;
import static io.tailrace.client.OnFailure.retry;
import static io.tailrace.client.OnFailure.skip;
import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Uni;
import io.smallrye.mutiny.subscription.Cancellable;
import io.tailrace.client.OnFailure;
import io.tailrace.client.Processing;
import io.tailrace.client.Start;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of a processing that depend on real threads or a real coordinator. */
@Tag("slow")
class ProcessingContractTest extends ProcessingFixture {

    private static final Duration SHORT = Duration.ofMillis(1);
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final List<String> events = new CopyOnWriteArrayList<>();

    private Processing<String, String> process(String mode, Function<ConsumerRecord<String, String>, Uni<?>> work) {
        Processing<String, String> processing =
                consumer.process("g", "orders", work).byKey();
        return switch (mode) {
            case "batches" -> processing.inBatches(1, SHORT, batch -> work.apply(batch.get(0)));
            case "transactions" -> processing.inTransactions(producer, (order, tx) -> work.apply(order));
            default -> processing;
        };
    }

    private Uni<?> rejectBad(ConsumerRecord<String, String> order) {
        events.add(order.value() + Processing.attempt(order));
        return order.value().equals("bad") ? Uni.createFrom().failure(new IllegalStateException()) : after(1);
    }

    private String trouble() {
        return client.health().await().atMost(TIMEOUT).trouble().orElse("");
    }

    /** The first call waits for its cancellation, and then writes late. */
    private void store(ConsumerRecord<String, String> order, CountDownLatch cancelled) {
        if (calls.incrementAndGet() == 1) {
            try {
                cancelled.await();
            } catch (InterruptedException expected) {
                events.add("interrupted");
            }
            pause(500);
            events.add("late");
        } else {
            events.add(order.value());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "transactions"})
    void aKeyWaitsForATimedOutCallOnAnExecutor(String mode) {
        write(0, "k", "paid");
        write(0, "k", "shipped");
        CountDownLatch cancelled = new CountDownLatch(1);
        run(process(mode, order -> Uni.createFrom()
                        .item(() -> {
                            store(order, cancelled);
                            return order;
                        })
                        .runSubscriptionOn(task -> new Thread(task).start())
                        .onCancellation()
                        .invoke(cancelled::countDown))
                .withTimeout(Duration.ofMillis(200))
                .onFailure(retry(100, SHORT, SHORT))
                .run());
        awaitCommitted(2);
        assertThat(events).startsWith("late", "paid").endsWith("shipped");
    }

    @Test
    void theLongestTimeoutsMeanNone() {
        write(0, "k", "paid");
        Duration longest = Duration.ofMillis(Long.MAX_VALUE);
        run(process("records", order -> after(1))
                .withTimeout(longest)
                .withRevokeTimeout(longest)
                .run());
        awaitCommitted(1);
        assertThat(trouble()).isEmpty();
    }

    @Test
    void aTimeoutInterruptsBlockingWorkAndWaitsForIt() {
        write(0, "k", "paid");
        write(0, "k", "shipped");
        run(consumer.process("g", "orders")
                .blocking(order -> store(order, new CountDownLatch(1)))
                .byKey()
                .withTimeout(Duration.ofMillis(200))
                .onFailure(retry(100, SHORT, SHORT))
                .run());
        awaitCommitted(2);
        assertThat(events).startsWith("interrupted", "late", "paid").endsWith("shipped");
    }

    @Test
    void aPartitionMovesAfterItsInterruptedCallHasReturned() {
        write(0, "k", "paid");
        write(0, "k", "shipped");
        var processing = consumer.process("g", "orders")
                .inBlockingBatches(1, SHORT, batch -> store(batch.get(0), new CountDownLatch(1)))
                .withRevokeTimeout(SHORT);
        Cancellable first = run(processing.run());
        await(() -> calls.get() == 1);
        run(processing.run());
        first.cancel();
        awaitCommitted(2);
        assertThat(events).containsExactly("interrupted", "late", "paid", "shipped");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void blockingCallsRunInParallelAndMayAwaitSends(boolean isVirtual) {
        IntStream.range(0, 64).forEach(i -> write(0, "k" + i, i));
        CountDownLatch all = new CountDownLatch(64);
        var processing = consumer.process("g", "orders");
        run((isVirtual ? processing.onVirtualThreads() : processing)
                .blocking(order -> {
                    all.countDown();
                    all.await();
                    producer.send(new ProducerRecord<>(
                                    "bills", Thread.currentThread().toString()))
                            .await()
                            .indefinitely();
                })
                .inParallel(64)
                .byKey()
                .run());
        awaitCommitted(64);
        assertThat(values("bills")).hasSize(64).allMatch(thread -> thread.startsWith("VirtualThread") == isVirtual);
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "batches", "transactions"})
    void aRuleEndsInACallbackAfterNumberedAttempts(String mode) {
        write(0, "k", "bad");
        write(0, "k", "good");
        run(process(mode, this::rejectBad)
                .onFailure(retry(2, SHORT)
                        .then(recoverBlocking((order, cause) -> events.add(order.value() + " " + cause))))
                .run());
        awaitCommitted(2);
        assertThat(events).containsExactly("bad1", "bad2", "bad3", "bad java.lang.IllegalStateException", "good1");
    }

    @Test
    void aCallbackGetsAnUnreadableRecordOfABatch() {
        List.of("8 bytes.", "bad", "8 bytes.").forEach(value -> write(0, "k", value));
        run(client.consumer(strings(), new LongDeserializer())
                .process("g", "orders")
                .inBlockingBatches(3, TIMEOUT, batch -> calls.addAndGet(batch.size()))
                .onFailure(recover(
                        (order, cause) -> after(1).invoke(() -> events.add(order.offset() + " " + order.value()))))
                .run());
        awaitCommitted(3);
        assertThat(events).containsExactly("1 null");
        assertThat(calls).hasValue(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "batches", "transactions"})
    void aRuleOrCallbackThatThrowsEndsTheProcessingAndNamesTheRecord(String mode) {
        write(0, "k", "bad");
        for (OnFailure rule : List.of(
                skip().when(cause -> cause.getMessage().contains("503"), skip()),
                recover((order, cause) -> Uni.createFrom().failure(new IllegalArgumentException())))) {
            assertThatThrownBy(() -> process(mode, this::rejectBad)
                            .onFailure(rule)
                            .run()
                            .await()
                            .atMost(TIMEOUT))
                    .hasStackTraceContaining("offset 0 of orders-0");
            assertThat(trouble()).contains("offset 0 of orders-0");
            assertThat(broker.committed("g").getOrDefault(ORDERS, 0L)).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "transactions"})
    void aDeadLetterIsNewAndNamesTheTimeOfItsRecord(String mode) {
        broker.write(new ProducerRecord<>("orders", 0, 1_234L, "k", "bad"));
        write(0, "k", "good");
        run(process(mode, this::rejectBad).onFailure(deadLetter("dead")).run());
        await(() -> !values("dead").isEmpty());
        var letter = broker.records("dead").get(0);
        assertThat(letter.timestamp())
                .isGreaterThanOrEqualTo(broker.records("orders").get(1).timestamp());
        assertThat(letter.headers().lastHeader("dead-letter-timestamp").value())
                .asString()
                .isEqualTo("1234");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestartRepeatsFinishedWorkOnlyAfterAReset(boolean isReset) {
        write(0, "ada", "bad");
        write(0, "bob", "good");
        run(process("records", this::rejectBad)
                .onFailure(retry(1, Duration.ofHours(1)))
                .withStallTimeout(SHORT)
                .run());
        await(() -> events.size() == 2 && trouble().contains("group g makes no progress in orders-0: offset 0"));
        client.leaveGroups(TIMEOUT).await().atMost(TIMEOUT);
        if (isReset) {
            client.admin().resetOffsets("g", "orders", Start.earliest()).await().atMost(TIMEOUT);
        }
        run(consumer.process("g", "orders")
                .blocking(order -> calls.incrementAndGet())
                .run());
        awaitCommitted(2);
        assertThat(calls).hasValue(isReset ? 2 : 1);
    }

    @Test
    void healthNamesWorkThatHangsUntilItEnds() {
        write(0, "k", "hangs");
        CountDownLatch release = new CountDownLatch(1);
        run(consumer.process("g", "orders")
                .blocking(order -> release.await())
                .withStallTimeout(SHORT)
                .run());
        await(() -> trouble().contains("no progress in orders-0"));
        release.countDown();
        await(() -> trouble().isEmpty());
    }

    @Test
    @Tag("cluster")
    void healthAnswersWhileWorkBlocksTheEventLoop() {
        write(0, "k", "blocks");
        Semaphore release = new Semaphore(0);
        run(process("records", order -> {
                    release.acquireUninterruptibly();
                    return after(1);
                })
                .run());
        try {
            await(release::hasQueuedThreads);
            assertThat(trouble()).contains("event loop", "blocked");
        } finally {
            release.release();
        }
    }
}
