// SPDX-License-Identifier: Apache-2.0
package io.tailrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Delivery;
import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import java.time.Duration;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests of an application, with the node as applications get it. */
@ExtendWith({VertxExtension.class, TailraceExtension.class})
@Tag("smoke")
@Tag("slow")
class TailraceExtensionIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static RunningNode first;

    private static void write(TailraceClient client, String topic, String value) {
        client.producer(new StringSerializer(), new StringSerializer())
                .send(new ProducerRecord<>(topic, value))
                .await()
                .atMost(TIMEOUT);
    }

    private static String read(TailraceClient client, String topic) {
        return client.consumer(new StringDeserializer(), new StringDeserializer())
                .read(topic, Start.earliest())
                .toUni()
                .await()
                .atMost(TIMEOUT)
                .value();
    }

    @Test
    void clientAndTopicsAreOnTheNode(RunningNode node, TailraceClient client, @NewTopic(partitions = 3) String orders) {
        first = first == null ? node : first;
        assertThat(node).isSameAs(first);
        write(client, orders, "3 apples");
        assertThat(read(client, orders)).isEqualTo("3 apples");
        assertThat(client.admin().topic(orders).await().atMost(TIMEOUT).partitions())
                .hasSize(3);
    }

    @Test
    void allTestsShareTheNodeAndEachHasItsTopic(RunningNode node, TailraceClient client, @NewTopic String orders) {
        first = first == null ? node : first;
        assertThat(node).isSameAs(first);
        write(client, orders, "only one");
        assertThat(read(client, orders)).isEqualTo("only one");
    }

    @Test
    void clientAndTopicsAreInMemoryIfTheTestAsksForIt(
            InMemoryBroker broker, TailraceClient client, @NewTopic String orders) {
        write(client, orders, "3 apples");
        assertThat(broker.records(orders)).hasSize(1);
    }

    @Test
    void worksBesideTheExtensionOfVertx(
            Vertx vertx, VertxTestContext context, TailraceClient client, @NewTopic String orders) {
        write(client, orders, "3 apples");
        vertx.runOnContext(now -> client.consumer(new StringDeserializer(), new StringDeserializer())
                .join("workers", orders)
                .invoke(Delivery::acknowledge)
                .toUni()
                .subscribe()
                .with(order -> context.completeNow(), context::failNow));
    }
}
