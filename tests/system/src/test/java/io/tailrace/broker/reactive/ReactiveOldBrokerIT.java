// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.reactive;

import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Multi;
import io.tailrace.broker.BrokerFixture;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.Consumer;
import io.tailrace.client.Delivery;
import io.tailrace.client.Producer;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.support.FreePorts;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The reactive client with a broker that only knows old versions of Kafka's protocol. */
class ReactiveOldBrokerIT {

    @Test
    void groupsTransactionsAndLagWorkWithOldVersionsOfTheProtocol(@TempDir Path dir) throws Exception {
        int port = FreePorts.one();
        Vertx vertx = Vertx.vertx();
        try (BrokerFixture broker = BrokerFixture.start(
                        dir,
                        "advertised.listeners",
                        "PLAINTEXT://127.0.0.1:" + port,
                        "group.initial.rebalance.delay.ms",
                        "0");
                OlderVersions old = new OlderVersions(vertx, port)) {
            old.standBefore(broker.port());
            TailraceClient client = TailraceClient.create(vertx, ClientOptions.of("127.0.0.1:" + port));
            client.admin().createTopic("orders", 2, 1, Map.of()).await().atMost(TIMEOUT);
            client.admin().createTopic("bills", 1, 1, Map.of()).await().atMost(TIMEOUT);
            Producer<String, String> producer = client.producer(new StringSerializer(), new StringSerializer());
            producer.sendAll(Multi.createFrom().range(0, 50).map(i -> new ProducerRecord<>("orders", "k" + i, "" + i)))
                    .await()
                    .atMost(TIMEOUT);
            Consumer<String, String> consumer = client.consumer(new StringDeserializer(), new StringDeserializer());
            List<Delivery<String, String>> billed = consumer.join("billing", "orders")
                    .onItem()
                    .transformToUniAndConcatenate(order -> producer.inTransaction(tx -> tx.send(
                                    new ProducerRecord<>("bills", order.record().value()))
                            .invoke(() -> tx.acknowledge(order))
                            .replaceWith(order)))
                    .select()
                    .first(50)
                    .collect()
                    .asList()
                    .await()
                    .atMost(TIMEOUT);
            assertThat(billed).hasSize(50);
            await().untilAsserted(() -> assertThat(
                            client.admin().lag("billing").await().atMost(TIMEOUT))
                    .isEqualTo(Map.of(new TopicPartition("orders", 0), 0L, new TopicPartition("orders", 1), 0L)));
            // Brokers confirm a transaction a moment before others can read it.
            await().untilAsserted(() -> assertThat(consumer.readToEnd("bills", Start.earliest())
                            .collect()
                            .asList()
                            .await()
                            .atMost(TIMEOUT))
                    .hasSize(50));
            client.close().await().atMost(TIMEOUT);
        } finally {
            BrokerFixture.await(vertx.close());
        }
    }
}
