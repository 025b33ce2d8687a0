// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.client.OnFailure.deadLetter;
import static io.tailrace.client.OnFailure.retry;
import static io.tailrace.client.RecordFormat.json;
import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.Membership;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.Steering;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Programs as users of the second release (c08c7d64) wrote them. They stay as they are: that they compile is half of the test. */
final class SecondReleasePrograms {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final TailraceClient client;

    SecondReleasePrograms(Vertx vertx, String address) {
        client = TailraceClient.create(
                vertx, ClientOptions.of(address).withClientId("second").withRequestTimeout(Duration.ofSeconds(20)));
    }

    /** Handles orders in a group: by key, with retries and dead letters. Returns the items that were handled, and the dead letters. */
    List<String> process(String topic) {
        client.admin()
                .createTopic(topic, 2, 1, Map.of("retention.ms", "3600000"))
                .await()
                .atMost(TIMEOUT);
        client.admin().createTopic(topic + "-dead", 1).await().atMost(TIMEOUT);
        Producer<String, JsonObject> orders = client.producer(strings(), json(JsonObject.class));
        for (String item : List.of("pen", "bad", "ink")) {
            orders.send(new ProducerRecord<>(topic, item, new JsonObject().put("item", item)))
                    .await()
                    .atMost(TIMEOUT);
        }
        Queue<String> handled = new ConcurrentLinkedQueue<>();
        client.consumer(strings(), json(JsonObject.class))
                .process(Membership.of("workers-" + topic, topic).startingAt(Start.earliest()), order -> {
                    if (order.value().getString("item").equals("bad")) {
                        return Uni.createFrom().failure(new IllegalArgumentException("no such item"));
                    }
                    handled.add(order.value().getString("item"));
                    return Uni.createFrom().voidItem();
                })
                .inParallel(8)
                .byKey()
                .onFailure(retry(1, Duration.ofMillis(10)).then(deadLetter(topic + "-dead")))
                .run()
                .subscribe()
                .with(ended -> {}, failure -> handled.add("failed: " + failure));
        Consumer<String, String> texts = client.consumer(strings(), strings());
        ConsumerRecord<String, String> dead = texts.read(
                        topic + "-dead", Start.ago(Duration.ofHours(1)), new Steering())
                .toUni()
                .await()
                .atMost(TIMEOUT);
        while (handled.size() < 2) {
            Thread.onSpinWait();
        }
        handled.add("dead: " + dead.key());
        return handled.stream().sorted().toList();
    }

    /** Copies a topic exactly once, and looks at health and settings. Returns the copied values. */
    Set<String> transact(String from, String to) {
        client.admin().createTopic(to, 1).await().atMost(TIMEOUT);
        Producer<String, String> producer =
                client.producer(strings(), strings()).withTransactions("copier-" + from, Duration.ofSeconds(30));
        Consumer<String, String> consumer = client.consumer(strings(), strings());
        consumer.processInTransactions(
                        Membership.of("copiers-" + from, from).startingAt(Start.earliest()),
                        producer,
                        (record, tx) -> tx.send(new ProducerRecord<>(to, record.key(), record.value())))
                .subscribe()
                .with(ended -> {}, failure -> {});
        Set<String> copied = Set.copyOf(consumer.read(to, Start.earliest())
                .map(ConsumerRecord::key)
                .select()
                .first(3)
                .collect()
                .asList()
                .await()
                .atMost(TIMEOUT));
        client.admin()
                .changeTopicSettings(to, Map.of("retention.ms", Optional.of("60000")))
                .await()
                .atMost(TIMEOUT);
        boolean healthy = client.health().await().atMost(TIMEOUT).isReachable();
        client.close(Duration.ofSeconds(10)).await().atMost(TIMEOUT);
        return healthy ? copied : Set.of();
    }
}
