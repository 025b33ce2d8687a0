// SPDX-License-Identifier: Apache-2.0
package org.example;

import static io.tailrace.client.RecordFormat.strings;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quarkus.test.common.http.TestHTTPResource;
import io.quarkus.test.junit.QuarkusTest;
import io.smallrye.mutiny.Uni;
import io.smallrye.reactive.messaging.kafka.transactions.KafkaTransactions;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import jakarta.inject.Inject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.LongSerializer;
import org.eclipse.microprofile.config.inject.ConfigProperty;
import org.eclipse.microprofile.reactive.messaging.Channel;
import org.junit.jupiter.api.Test;

@QuarkusTest
class QuarkusBillingTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Inject
    Vertx vertx;

    @ConfigProperty(name = "kafka.bootstrap.servers")
    String brokers;

    /** A channel of SmallRye's own connector, which must keep its own transactions. */
    @Channel("stock")
    KafkaTransactions<String> stock;

    @TestHTTPResource("/q/health/ready")
    URL readiness;

    private List<String> read(TailraceClient client, String topic, int count) {
        return client.consumer(strings(), strings())
                .read(topic, Start.earliest())
                .map(ConsumerRecord::value)
                .select()
                .first(count)
                .collect()
                .asList()
                .await()
                .atMost(TIMEOUT);
    }

    @Test
    void billsBatchesInTransactions() throws IOException {
        TailraceClient client = TailraceClient.create(vertx, ClientOptions.of(brokers));
        client.producer(strings(), new LongSerializer())
                .send(new ProducerRecord<>("amounts", "ann", 150L))
                .chain(() -> client.producer(strings(), strings()).send(new ProducerRecord<>("amounts", "ann", "?")))
                .await()
                .atMost(TIMEOUT);
        assertEquals(List.of("150 cents", "0 cents"), read(client, "bills", 2));

        try (InputStream report = readiness.openStream()) {
            assertTrue(new String(report.readAllBytes(), UTF_8).contains("\"amounts\": \"[OK]\""));
        }
    }

    @Test
    void otherConnectorsKeepTheirTransactions() {
        stock.withTransaction(emitter -> {
                    emitter.send("pen");
                    return Uni.createFrom().voidItem();
                })
                .await()
                .atMost(TIMEOUT);
        assertEquals(List.of("pen"), read(TailraceClient.create(vertx, ClientOptions.of(brokers)), "stock", 1));
    }
}
