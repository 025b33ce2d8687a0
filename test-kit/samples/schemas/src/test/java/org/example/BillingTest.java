// SPDX-License-Identifier: Apache-2.0
package org.example;

import static io.tailrace.client.RecordFormat.strings;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.schemas.SchemaType;
import io.tailrace.schemas.client.AvroRecords;
import io.tailrace.schemas.client.RegistryOptions;
import io.tailrace.schemas.client.SchemaRegistryClient;
import io.tailrace.testing.RunningNode;
import io.tailrace.testing.TailraceExtension;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(TailraceExtension.class)
class BillingTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void close() {
        vertx.close().await();
    }

    @Test
    void billsAnOrder(RunningNode node, TailraceClient client) {
        SchemaRegistryClient registry = SchemaRegistryClient.create(vertx, RegistryOptions.of(node.web()));
        Billing.run(client, registry).subscribe().with(ended -> {});

        Order order = new Order(Instant.EPOCH, List.of(new Line("pen", 150), new Line("ink", 50)));
        AvroRecords.serializer(registry, "orders-value", Order.class)
                .chain(avro -> client.producer(strings(), avro).send(new ProducerRecord<>("orders", "ann", order)))
                .await()
                .atMost(TIMEOUT);
        String bill = client.consumer(strings(), strings())
                .read("bills", Start.earliest())
                .toUni()
                .await()
                .atMost(TIMEOUT)
                .value();
        assertEquals("200 cents on 1970-01-01T00:00:00Z", bill);
    }

    @Test
    void parsesProtobufOnTheModulePath(RunningNode node) {
        assertEquals("io.tailrace.schemas", SchemaType.class.getModule().getName());
        String name = SchemaRegistryClient.create(vertx, RegistryOptions.of(node.web()))
                .register("refunds-value", SchemaType.PROTOBUF, "syntax = 'proto3'; message Refund { int32 cents = 1; }")
                .await()
                .atMost(TIMEOUT)
                .schema()
                .recordName(List.of());
        assertEquals("Refund", name);
    }
}
