// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Multi;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.KafkaProperties;
import io.tailrace.client.TailraceClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the linger, and several batches in flight. A linger of an hour never ends by itself. */
class BatchingTest extends InMemoryFixture {

    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    void theLingerIsAutomaticUnlessAPropertySetsIt() {
        assertThat(new KafkaProperties(Map.of()).options().linger()).isEmpty();
        assertThat(new KafkaProperties(Map.of("linger.ms", 0)).options().linger())
                .contains(Duration.ZERO);
        assertThat(new KafkaProperties(Map.of("linger.ms", "20")).options().linger())
                .contains(Duration.ofMillis(20));
        assertThatThrownBy(() -> new KafkaProperties(Map.of("linger.ms", -1)).options())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("linger");
    }

    @Test
    void aRecordIsSentWhenItsLingerIsOver() {
        connectWith(options -> options.withLinger(Duration.ofMillis(10)));
        assertThat(send("k", "first").offset()).isZero();
        assertThat(send("k", "second").offset()).isOne();
    }

    @Test
    void aLingeringRecordWaitsUntilAGracefulClose() {
        connectWith(options -> options.withLinger(HOUR).withMaxBatchBytes(1_000));
        broker.createTopic(orders, 1);
        CompletableFuture<RecordMetadata> first = start("first");
        await(producer.send(new ProducerRecord<>(dead, "a full batch".repeat(30_000))));
        assertThat(values(orders)).isEmpty();
        CompletableFuture<RecordMetadata> second = start("second");
        await(client.close(HOUR));
        assertThat(first.join().offset()).isZero();
        assertThat(second.join().offset()).isOne();
    }

    @Test
    void aCloseWithoutATimeoutFailsLingeringRecords() {
        connectWith(options -> options.withLinger(HOUR));
        List<CompletableFuture<RecordMetadata>> sent =
                numbers(100).stream().map(this::start).toList();
        await(client.close());
        await(() -> sent.stream().allMatch(CompletableFuture::isCompletedExceptionally));
    }

    @Test
    void aCommitEndsTheLinger() {
        connectWith(options -> options.withLinger(HOUR));
        await(producer.inTransaction(tx -> {
            tx.send(new ProducerRecord<>(orders, "only")).subscribe().with(sent -> {}, failure::set);
            return done();
        }));
        assertThat(values(orders)).containsExactly("only");
    }

    @Test
    void aStreamDoesNotLingerWithAFullBufferOrAtItsEnd() {
        connectWith(options -> options.withLinger(HOUR).withMaxPendingBytes(10_000));
        assertThat(await(producer.sendAll(records(1_001)))).isEqualTo(1_001);
        assertThat(values(orders)).isEqualTo(numbers(1_001));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void batchesInFlightKeepTheirOrderThroughRetriesAndSplits(boolean isTransactional) {
        connectWith(options -> options.withMaxBatchBytes(2_000));
        broker.createTopic(orders, 1);
        Multi<ProducerRecord<String, String>> records = records(3_000);
        CompletableFuture<?> sent = (isTransactional
                        ? producer.withTransactions("batching", HOUR.dividedBy(10))
                                .inTransaction(tx -> records.onItem()
                                        .transformToUni(
                                                record -> tx.send(record).invoke(this::injectFault))
                                        .merge(1_000)
                                        .collect()
                                        .last())
                        : records.onItem()
                                .transformToUni(record -> producer.send(record).invoke(this::injectFault))
                                .merge(1_000)
                                .collect()
                                .last())
                .subscribeAsCompletionStage();
        await(sent::isDone);
        assertThat(sent).isCompleted();
        assertThat(values(orders)).isEqualTo(numbers(3_000));
    }

    @Test
    void aStoredBatchIsAcknowledgedAlthoughTheLimitIsLoweredBeforeItsRetry() {
        connectWith(options -> options.withLinger(HOUR));
        broker.createTopic(orders, 1);
        broker.loseNextConfirmation(orders);
        CompletableFuture<Long> sent = producer.sendAll(records(100)).subscribeAsCompletionStage();
        await(() -> !values(orders).isEmpty());
        broker.createTopic(orders, 1, Map.of("max.message.bytes", "300"));
        await(sent::isDone);
        assertThat(sent).isCompletedWithValue(100L);
        assertThat(values(orders)).isEqualTo(numbers(100));
    }

    private void injectFault(RecordMetadata written) {
        switch ((int) written.offset()) {
            case 100, 1_600 -> broker.loseNextConfirmation(orders);
            case 500, 1_700 -> broker.rejectNextWrite(orders, new NotLeaderOrFollowerException("moved"));
            case 1_000 -> broker.createTopic(orders, 1, Map.of("max.message.bytes", "300"));
            default -> {}
        }
    }

    private void connectWith(UnaryOperator<ClientOptions> change) {
        client = TailraceClient.create(vertx, change.apply(ClientOptions.of(address())));
        producer = client.producer(strings(), strings());
    }

    private CompletableFuture<RecordMetadata> start(String value) {
        return producer.send(new ProducerRecord<>(orders, value)).subscribeAsCompletionStage();
    }

    private Multi<ProducerRecord<String, String>> records(int count) {
        return Multi.createFrom().iterable(numbers(count)).map(value -> new ProducerRecord<>(orders, "k", value));
    }

    private static List<String> numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toList();
    }
}
