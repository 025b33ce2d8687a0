// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import io.smallrye.mutiny.Multi;
import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.ClientSecurity;
import io.tailrace.client.ClientSecurity.Login;
import io.tailrace.client.Consumer;
import io.tailrace.client.Delivery;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import io.vertx.core.net.ClientSSLOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Programs as users of the first release wrote them, with all that its client offered. They stay as they are: that they compile is half of the test. */
final class FirstReleasePrograms {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Vertx vertx;
    private final String address;

    FirstReleasePrograms(Vertx vertx, String address) {
        this.vertx = vertx;
        this.address = address;
    }

    /** The manual's page on the client: writes, reads and shares a topic. Returns the values that a group got. */
    List<String> greet(String topic, String group) {
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of(address));

        Producer<String, String> producer = client.producer(new StringSerializer(), new StringSerializer());
        Uni<RecordMetadata> sent = producer.send(new ProducerRecord<>(topic, "hello"));
        RecordMetadata first = sent.await().atMost(TIMEOUT);
        Uni<Long> more =
                producer.sendAll(Multi.createFrom().items("a", "b").map(it -> new ProducerRecord<>(topic, it)));
        more.await().atMost(TIMEOUT);

        Consumer<String, String> consumer = client.consumer(new StringDeserializer(), new StringDeserializer());
        Multi<ConsumerRecord<String, String>> all = consumer.read(topic, Start.earliest());
        all.select().first(3).collect().last().await().atMost(TIMEOUT);
        Multi<ConsumerRecord<String, String>> ends = consumer.readToEnd(topic, Start.at(Instant.EPOCH));
        ends.collect().asList().await().atMost(TIMEOUT);
        Multi<ConsumerRecord<String, String>> from =
                consumer.read(Map.of(new TopicPartition(topic, first.partition()), first.offset() + 1));
        from.toUni().await().atMost(TIMEOUT);

        Multi<Delivery<String, String>> mine = consumer.join(group, topic);
        List<String> greeted = mine.onItem()
                .transformToUni(delivery -> greet(delivery.record()).invoke(delivery::acknowledge))
                .merge(100)
                .select()
                .first(3)
                .collect()
                .asList()
                .await()
                .atMost(TIMEOUT);
        client.close().await().atMost(TIMEOUT);
        return greeted;
    }

    private static Uni<String> greet(ConsumerRecord<String, String> record) {
        return Uni.createFrom().item(record.value());
    }

    /** Changes an option that has no method of its own, and looks at all of them. Returns the compression. */
    static CompressionType options() {
        ClientOptions it = ClientOptions.of("a:1,b:2")
                .withClientId("program")
                .withDeliveryTimeout(Duration.ofSeconds(10))
                .withCompression(CompressionType.ZSTD)
                .withSecurity(ClientSecurity.encrypted().with(new Login("SCRAM-SHA-256", "alice", "secret")));
        ClientOptions larger = new ClientOptions(
                it.bootstrapServers(),
                it.clientId(),
                it.requestTimeout(),
                it.deliveryTimeout(),
                it.compression(),
                it.maxBatchBytes() * 2,
                it.maxPendingBytes(),
                it.maxFetchBytes(),
                it.security());
        Optional<ClientSSLOptions> tls = larger.security().tls();
        Optional<Login> login = larger.security().login();
        if (!new ClientSecurity(tls, login).login().orElseThrow().user().equals("alice")
                || !ClientSecurity.of(Map.of("security.protocol", "PLAINTEXT")).equals(ClientSecurity.none())
                || Start.latest().equals(new Start(0))
                || Start.latest().timestamp() >= 0) {
            throw new AssertionError("" + larger);
        }
        return switch (larger.compression()) {
            case ZSTD -> larger.compression();
            case NONE, GZIP, SNAPPY, LZ4 -> throw new AssertionError(larger.compression().name);
        };
    }
}
