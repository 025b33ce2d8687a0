// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import static io.tailrace.client.RecordFormat.strings;
import static io.tailrace.client.tests.ClientFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.Admin;
import io.tailrace.client.Consumer;
import io.tailrace.client.DurableStreams;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.Eventually;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;

/** One operation in one situation, with its own client, and a topic that begins with the record {@code k=first}. */
final class Trial {

    private static final AtomicInteger NAMES = new AtomicInteger();

    final OperationTable.Row row;
    final TailraceClient client;
    final Producer<String, String> producer;
    final Consumer<String, String> consumer;
    final Admin admin;
    final DurableStreams<String> streams;
    final String web;
    final Supplier<TailraceClient> clients;

    /** A client that no situation disturbs. */
    final TailraceClient observer;

    final String topic = "trial-" + NAMES.incrementAndGet();
    final String group = topic + "-group";
    final TopicPartition partition = new TopicPartition(topic, 0);

    Supplier<Uni<?>> operation;
    CompletableFuture<?> result;

    Trial(OperationTable.Row row, Supplier<TailraceClient> clients, String web, TailraceClient observer) {
        this.row = row;
        this.clients = clients;
        this.client = clients.get();
        this.producer = client.producer(strings(), strings());
        this.consumer = client.consumer(strings(), strings());
        this.admin = client.admin();
        this.streams = streamsOf(client);
        this.web = web;
        this.observer = observer;
    }

    DurableStreams<String> streamsOf(TailraceClient owner) {
        return owner.durableStreams(topic, "text/plain", strings(), strings());
    }

    private boolean hasStreams() {
        return row.name().startsWith("DurableStreams");
    }

    void createTopic() {
        await(observer.admin()
                .createTopic(topic, 1, -1, hasStreams() ? Map.of("durable.streams.enable", "true") : Map.of()));
        await(
                hasStreams()
                        ? streamsOf(observer).append("k", "first")
                        : observe("first").replaceWithVoid());
    }

    /** Fills the client's caches, and opens its connections. */
    void useTopic() {
        await(
                hasStreams()
                        ? streams.append("k", "old")
                        : producer.send(record("old")).replaceWithVoid());
        await(consumer.readToEnd(topic, Start.earliest()).collect().last());
    }

    Uni<RecordMetadata> observe(String value) {
        return observer.producer(strings(), strings()).send(record(value));
    }

    ProducerRecord<String, String> record(String value) {
        return new ProducerRecord<>(topic, "k", value);
    }

    /** Returns the committed values of the topic. */
    String values() {
        return await(observer.consumer(strings(), strings())
                        .readToEnd(topic, Start.earliest())
                        .map(record -> String.valueOf(record.value()))
                        .collect()
                        .asList())
                .toString();
    }

    void prepare() {
        operation = row.preparation().apply(this);
    }

    void start() {
        result = Uni.createFrom().<Object>deferred(operation::get).subscribeAsCompletionStage();
    }

    Object awaitResult() {
        return await(Uni.createFrom().completionStage(result));
    }

    /** Checks the result and the effect. The markers of a transaction may follow its commit. */
    void check() {
        Object item = awaitResult();
        Eventually.eventually(Duration.ofSeconds(30), () -> assertThat(
                        String.valueOf(row.outcome().apply(this, item)))
                .contains(row.expected()));
    }
}
