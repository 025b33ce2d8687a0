// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static io.tailrace.client.OnFailure.deadLetter;
import static io.tailrace.client.RecordFormat.strings;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientHealth;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.TailraceClient;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The failures that a processing survives, and the errors that it reports when it ends. */
@Tag("slow")
class ProcessingFailuresTest extends InMemoryFixture {
    private static final int MAX_MESSAGE_BYTES = 1_048_588;

    private final AtomicInteger calls = new AtomicInteger();

    private void useDeliveryTimeout(Duration timeout) {
        client = TailraceClient.create(vertx, ClientOptions.of(address()).withDeliveryTimeout(timeout));
        producer = client.producer(strings(), strings());
        consumer = client.consumer(strings(), strings());
    }

    /** Sends a bill. The first call starts an outage, and the third ends it. */
    private Uni<?> billInAnOutage(String order) {
        broker.setReachable(calls.incrementAndGet() > 2);
        return producer.send(new ProducerRecord<>("bills", order));
    }

    private static Uni<?> reject(String order) {
        return order.equals("good")
                ? done()
                : Uni.createFrom().failure(new IllegalArgumentException("bad order " + order));
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "batches"})
    @Tag("cluster")
    void workOutlastsAnOutageBeyondTheDeliveryTimeout(String mode) {
        useDeliveryTimeout(Duration.ofMillis(500));
        write("pen");

        run(process(mode, this::billInAnOutage).onFailure(deadLetter(dead)));

        awaitBills();
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "batches"})
    @Tag("cluster")
    void workThatWaitsForASendOutlastsItsOwnTimeout(String mode) {
        write("pen");

        run(process(mode, this::billInAnOutage).withTimeout(Duration.ofSeconds(1)));

        awaitBills();
    }

    @Test
    @Tag("cluster")
    void blockingWorkThatAwaitsASendOutlastsItsOwnTimeout() {
        write("pen");

        run(consumer.process(group, orders)
                .blocking(order -> billInAnOutage(order.value()).await().indefinitely())
                .withTimeout(Duration.ofSeconds(1))
                .onFailure(deadLetter(dead)));

        awaitBills();
    }

    private void awaitBills() {
        await(() -> broker.committed(group).containsValue(1L));
        assertThat(values("bills")).contains("pen");
        assertThat(values(dead)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "batches", "transactions"})
    @Tag("cluster")
    void aDeadLetterOutlastsAnOutage(String mode) {
        useDeliveryTimeout(Duration.ofMillis(300));
        write("bad");

        run(process(mode, order -> {
                    if (calls.incrementAndGet() == 1) {
                        broker.setReachable(false);
                        vertx.setTimer(1_500, over -> broker.setReachable(true));
                    }
                    return reject(order);
                })
                .onFailure(deadLetter(dead)));

        await(() -> values(dead).contains("bad"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "batches", "transactions"})
    void largeRecordsBecomeDeadLetters(String mode) {
        String large = "x".repeat(600_000);
        String nearTheLimit = "y".repeat(MAX_MESSAGE_BYTES - 300);
        String atTheLimit = "z".repeat(MAX_MESSAGE_BYTES - 80);
        write(large, nearTheLimit, atTheLimit, "good");

        run(process(mode, ProcessingFailuresTest::reject).onFailure(deadLetter(dead)));

        awaitCommitted(4);
        await(() -> values(dead).size() >= 3);
        assertThat(values(dead).stream().map(String::length))
                .containsExactly(large.length(), nearTheLimit.length(), atTheLimit.length());
        assertThat(header(broker.records(dead).get(0), "dead-letter-reason"))
                .startsWith("bad order xxx")
                .endsWith("...")
                .hasSizeLessThan(2_000);
        assertThat(header(broker.records(dead).get(1), "dead-letter-offset")).isEqualTo("1");
    }

    private static String header(ConsumerRecord<?, ?> record, String name) {
        return new String(record.headers().lastHeader(name).value(), UTF_8);
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "batches", "transactions"})
    void aDeadLetterThatCannotBeWrittenNamesItsRecordAndBothCauses(String mode) {
        broker.createTopic(dead, 1, Map.of("max.message.bytes", "100"));
        write("good", "x".repeat(200));

        assertThatThrownBy(() -> await(process(mode, ProcessingFailuresTest::reject)
                        .onFailure(deadLetter(dead))
                        .run()))
                .hasMessageContainingAll("offset 1 of " + orders + "-0", dead, "bad order")
                .hasCauseInstanceOf(RecordTooLargeException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "batches", "transactions"})
    void aFailureNamesItsRecordAndShowsInTheHealthUntilARestart(String mode) {
        write("good", "bad");

        assertThatThrownBy(() ->
                        await(process(mode, ProcessingFailuresTest::reject).run()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasStackTraceContaining("offset 1 of " + orders + "-0");

        assertThat(await(client.health()).trouble().orElse(""))
                .contains(group, "offset 1 of " + orders + "-0", "bad order");
        assertThat(await(client.health()).isReachable()).isTrue();
        run(process(mode, order -> done()));
        awaitCommitted(2);
        assertThat(await(client.health()).trouble()).isEmpty();
    }

    @Test
    void aFailedStreamOfDeliveriesShowsInTheHealth() {
        write("no number");

        assertThatThrownBy(() -> await(client.consumer(strings(), new LongDeserializer())
                        .join(group, orders)
                        .toUni()))
                .isInstanceOf(RecordDeserializationException.class);

        ClientHealth health = await(client.health());
        assertThat(health.isHealthy()).isFalse();
        assertThat(health.failedGroups()).containsExactly(group);
    }
}
