// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import static io.tailrace.client.OnFailure.deadLetter;
import static io.tailrace.client.OnFailure.retry;
import static io.tailrace.client.OnFailure.retryForever;
import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.Membership;
import io.tailrace.client.OnFailure;
import io.tailrace.client.OpenTransaction;
import io.tailrace.client.Processing;
import io.tailrace.client.Producer;
import io.tailrace.client.TailraceClient;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TransactionAbortableException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Processing in transactions continues through outages, and through records that hang or fail. */
@Tag("slow")
class ExactlyOnceTest extends ProcessingFixture {

    private static final OnFailure RULE = retry(3, Duration.ofMillis(10)).then(deadLetter("dead"));

    @ParameterizedTest
    @ValueSource(strings = {"PT70S", "P8D"})
    void continuesAfterAnOutageInWhichItsTransactionExpires(Duration outage) {
        CompletableFuture<Void> outageIsOver = new CompletableFuture<>();
        run(consumer.process("g", "orders")
                .inTransactions(
                        producer.withTransactions("billing-1", Duration.ofSeconds(45)), (order, tx) -> bill(order, tx)
                                .invoke(calls::incrementAndGet)
                                .chain(() -> order.offset() == 1
                                        ? Uni.createFrom().completionStage(outageIsOver.copy())
                                        : Uni.createFrom().voidItem()))
                .run());
        write(0, "k", 0);
        awaitCommitted(1);
        write(0, "k", 1);
        await(() -> calls.get() == 2);
        broker.setReachable(false);
        broker.passTime(outage);
        broker.setReachable(true);
        outageIsOver.complete(null);
        write(0, "k", 2);
        awaitCommitted(3);
        assertThat(values("bills")).containsExactly("0", "1", "2");
    }

    /** The aborted transaction has a finished record, and a later call that waits for its send holds the only slot. */
    @ParameterizedTest
    @ValueSource(strings = {"records", "chained sends", "batches"})
    @Tag("cluster")
    void continuesAfterAnOutageInWhichWaitingCallsUseUpTheParallelism(String form) {
        broker.createTopic("bills", 1);
        IntStream.range(0, 6).forEach(i -> write(0, "k" + i, i));
        TailraceClient hasty = client(options -> options.withDeliveryTimeout(Duration.ofMillis(300)));
        Producer<String, String> bills = hasty.producer(strings(), strings());
        CompletableFuture<Void> outageHasBegun = new CompletableFuture<>();
        BiFunction<ConsumerRecord<String, String>, OpenTransaction<String, String>, Uni<?>> work = (order, tx) -> {
            calls.incrementAndGet();
            Uni<?> billed = Uni.createFrom()
                    .completionStage(
                            order.offset() < 2 ? CompletableFuture.completedFuture(null) : outageHasBegun.copy())
                    .chain(() -> bill(order, tx));
            return form.equals("chained sends")
                    ? billed.chain(() -> tx.send(new ProducerRecord<>("audit", order.value())))
                    : billed;
        };
        Processing<String, String> orders = consumer.process("g", "orders").inParallel(1);
        run((form.equals("batches")
                        ? orders.inTransactionalBatches(bills, 2, (batch, tx) -> Uni.combine()
                                .all()
                                .unis(batch.stream()
                                        .map(order -> work.apply(order, tx))
                                        .toList())
                                .discardItems())
                        : orders.byKey().inTransactions(bills, work))
                .run());
        await(() -> calls.get() > 2);
        broker.setReachable(false);
        outageHasBegun.complete(null);
        pause(1_500);
        broker.setReachable(true);
        awaitCommitted(6);
        assertThat(values("bills")).containsExactlyInAnyOrder("0", "1", "2", "3", "4", "5");
    }

    @Test
    void anExpiredTransactionCanBeRepeated() {
        Producer<String, String> billing = producer.withTransactions("billing-1", Duration.ofSeconds(45));
        assertThatThrownBy(() -> billing.inTransaction(tx -> tx.send(new ProducerRecord<>("bills", "late"))
                                .invoke(() -> broker.passTime(Duration.ofSeconds(70))))
                        .await()
                        .atMost(TIMEOUT))
                .isInstanceOfAny(TransactionAbortableException.class);
        billing.inTransaction(tx -> tx.send(new ProducerRecord<>("bills", "again")))
                .await()
                .atMost(TIMEOUT);
        assertThat(values("bills")).containsExactly("again");
    }

    @Test
    void aRivalEndsTheProcessingAndKeepsTheId() {
        CompletableFuture<Void> rivalHasBegun = new CompletableFuture<>();
        run(consumer.process("g", "orders")
                .onFailure(RULE)
                .inTransactions(
                        producer.withTransactions("billing-1", Duration.ofSeconds(45)), (order, tx) -> bill(order, tx)
                                .invoke(calls::incrementAndGet)
                                .chain(() -> Uni.createFrom().completionStage(rivalHasBegun.copy())))
                .run());
        write(0, "k", 0);
        await(() -> calls.get() == 1);
        Producer<String, String> rival = producer.withTransactions("billing-1", Duration.ofSeconds(45));
        rival.inTransaction(tx -> Uni.createFrom().voidItem()).await().atMost(TIMEOUT);
        rivalHasBegun.complete(null);
        await(() -> failure.get() != null);
        assertThat(failure.get()).isInstanceOf(ProducerFencedException.class);
        rival.inTransaction(tx -> tx.send(new ProducerRecord<>("bills", "rival")))
                .await()
                .atMost(TIMEOUT);
        assertThat(values("bills")).containsExactly("rival");
        assertThat(values("dead")).isEmpty();
    }

    @Test
    void waitsForABrokerThatStartsAfterTheDeliveryTimeout() {
        write(0, "k", 0);
        TailraceClient hasty = client(options -> options.withDeliveryTimeout(Duration.ofMillis(200)));
        broker.setReachable(false);
        run(hasty.consumer(strings(), strings())
                .processInTransactions(
                        Membership.of("g", "orders"), hasty.producer(strings(), strings()), ProcessingFixture::bill));
        pause(1_500);
        broker.setReachable(true);
        awaitCommitted(1);
        assertThat(values("bills")).containsExactly("0");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("cluster")
    void aHangingCallBecomesADeadLetterAndHealthyRecordsAreCalledOnce(boolean sendsFirst) {
        broker.createTopic("orders", 2);
        write(0, "bad", "bad");
        IntStream.range(0, 120).forEach(i -> write(i < 20 ? 0 : 1, "k" + i, i));
        AtomicInteger hangs = new AtomicInteger();
        run(consumer.process("g", "orders")
                .inParallel(64)
                .byKey()
                .onFailure(retry(1, Duration.ofMillis(10)).then(deadLetter("dead")))
                .inTransactions(producer.withTransactions("g", Duration.ofSeconds(3)), (order, tx) -> {
                    if (order.key().equals("bad")) {
                        hangs.incrementAndGet();
                        return (sendsFirst ? bill(order, tx) : after(1))
                                .chain(() -> Uni.createFrom().nothing());
                    }
                    calls.incrementAndGet();
                    return bill(order, tx);
                })
                .run());
        awaitCommitted(121);
        assertThat(values("dead")).containsExactly("bad");
        assertThat(values("bills")).hasSize(120).doesNotHaveDuplicates().doesNotContain("bad");
        assertThat(hangs).hasValue(2);
        assertThat(calls).hasValue(120);
    }

    @Test
    void aRecordThatFailsForEverStopsNoOtherPartition() {
        broker.createTopic("orders", 2);
        write(0, "bad", "bad");
        IntStream.range(0, 100).forEach(i -> write(i % 2, "k" + i, i));
        run(consumer.process("g", "orders")
                .byKey()
                .onFailure(retryForever(Duration.ofMillis(1), Duration.ofMillis(1)))
                .inTransactions(producer, (order, tx) -> bill(order, tx)
                        .chain(() -> order.key().equals("bad")
                                ? Uni.createFrom().failure(new ConnectException("refused"))
                                : after(20).chain(() -> tx.send(new ProducerRecord<>("audit", order.value())))))
                .run());
        awaitCommitted(50);
        assertThat(values("bills")).hasSize(50).doesNotHaveDuplicates();
    }

    @Test
    @Tag("cluster")
    void aFrequentKeyNeedsOneCallForEachRecord() {
        IntStream.range(0, 300).forEach(i -> write(0, i % 5 == 0 ? "frequent" : "k" + i, i));
        run(consumer.processInTransactions(
                Membership.of("g", "orders"),
                producer.withTransactions("g", Duration.ofSeconds(2)),
                (order, tx) -> after(50).invoke(calls::incrementAndGet).chain(() -> bill(order, tx))));
        awaitCommitted(300);
        assertThat(values("bills")).hasSize(300).doesNotHaveDuplicates();
        assertThat(calls).hasValue(300);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyFailedRecordsAreCalledAgain(boolean sendsFirst) {
        IntStream.range(0, 500).forEach(i -> write(0, "k" + i, i));
        run(consumer.process("g", "orders")
                .inParallel(64)
                .byKey()
                .onFailure(RULE)
                .inTransactions(producer, (order, tx) -> {
                    calls.incrementAndGet();
                    return order.offset() % 50 == 7
                            ? (sendsFirst ? bill(order, tx) : after(10))
                                    .chain(() -> Uni.createFrom().failure(new ArithmeticException()))
                            : after(10).chain(() -> bill(order, tx));
                })
                .run());
        awaitCommitted(500);
        assertThat(values("dead")).hasSize(10);
        assertThat(values("bills")).hasSize(490).doesNotHaveDuplicates();
        assertThat(calls).hasValue(500 + 10 * 3);
    }

    @Test
    void aRecordWithTheOffsetOfAnotherIsRightAfterAnAbort() {
        IntStream.range(0, 20).forEach(i -> write(0, "k" + i, i));
        run(consumer.process("g", "orders")
                .byKey()
                .onFailure(RULE)
                .inTransactions(producer, (order, tx) -> tx.send(new ProducerRecord<>("bills", order.value()))
                        .chain(sent -> tx.send(new ProducerRecord<>("index", order.value(), "" + sent.offset())))
                        .invoke(() -> {
                            if (order.offset() == 10) {
                                throw new ArithmeticException();
                            }
                        }))
                .run());
        awaitCommitted(20);
        assertThat(broker.records("index").stream().map(entry -> entry.key() + "@" + entry.value()))
                .hasSize(19)
                .containsExactlyInAnyOrderElementsOf(broker.records("bills").stream()
                        .map(bill -> bill.value() + "@" + bill.offset())
                        .toList());
    }

    @Test
    void aRejectedSendGoesToTheFailureRule() {
        broker.rejectNextWrite("bills", new RecordTooLargeException("too large"));
        write(0, "k", 0);
        write(0, "k", 1);
        run(consumer.process("g", "orders")
                .onFailure(deadLetter("dead"))
                .inTransactions(producer, ProcessingFixture::bill)
                .run());
        awaitCommitted(2);
        assertThat(values("dead")).containsExactly("0");
        assertThat(values("bills")).containsExactly("1");
    }

    @Test
    void sendsWaitForRoomInTheProducersBuffer() {
        IntStream.range(0, 100).forEach(i -> write(0, "k" + i, i + "x".repeat(1_000)));
        TailraceClient small = client(options -> options.withMaxPendingBytes(5_000));
        run(consumer.processInTransactions(
                Membership.of("g", "orders"), small.producer(strings(), strings()), ProcessingFixture::bill));
        awaitCommitted(100);
        assertThat(values("bills")).hasSize(100).doesNotHaveDuplicates();
    }

    @Test
    void onlyTheFailingRecordOfABatchBecomesADeadLetter() {
        broker.createTopic("orders", 2);
        IntStream.range(0, 100).forEach(i -> write(i % 2, "k", i));
        AtomicInteger largest = new AtomicInteger();
        run(consumer.process("g", "orders")
                .onFailure(RULE)
                .inTransactionalBatches(producer, 20, (orders, tx) -> {
                    largest.accumulateAndGet(orders.size(), Math::max);
                    return Uni.combine()
                            .all()
                            .unis(orders.stream().map(order -> bill(order, tx)).toList())
                            .discardItems()
                            .invoke(() -> assertThat(orders)
                                    .noneMatch(order -> order.value().equals("42")));
                })
                .run());
        awaitCommitted(100);
        assertThat(largest).hasValue(20);
        assertThat(values("dead")).containsExactly("42");
        assertThat(values("bills")).hasSize(99).doesNotHaveDuplicates();
        assertThat(values("bills").stream()
                        .map(Integer::valueOf)
                        .filter(i -> i % 2 == 0)
                        .toList())
                .isSorted();
    }

    @Test
    void batchesAndTransactionsWithSeparateWorkAreRejected() {
        assertThatThrownBy(() -> consumer.process("g", "orders")
                        .inBatches(100, Duration.ZERO, orders -> after(1))
                        .inTransactions(producer, ProcessingFixture::bill))
                .hasMessageContaining("use inTransactionalBatches");
        assertThatThrownBy(() -> consumer.process("g", "orders")
                        .inTransactions(producer, ProcessingFixture::bill)
                        .inBatches(100, Duration.ZERO, orders -> after(1)))
                .hasMessageContaining("use inTransactionalBatches");
    }
}
