// SPDX-License-Identifier: Apache-2.0
package org.example;

import static io.tailrace.client.OnFailure.deadLetter;
import static io.tailrace.client.RecordFormat.strings;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.TailraceClient;
import io.tailrace.schemas.client.AvroRecords;
import io.tailrace.schemas.client.SchemaRegistryClient;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** The typed records of client/schemas/README.md: bills each Avro order exactly once. */
public final class Billing {

    private Billing() {}

    public static Uni<Void> run(TailraceClient client, SchemaRegistryClient registry) {
        return client.consumer(strings(), new ByteArrayDeserializer())
                .decodeValues(registry.values(AvroRecords.reader(Order.class)))
                .process("billing", "orders")
                .onFailure(deadLetter("orders-dead"))
                .inTransactions(
                        client.producer(strings(), strings()),
                        (order, tx) -> tx.send(new ProducerRecord<>("bills", order.key(), bill(order.value()))))
                .run();
    }

    private static String bill(Order order) {
        return order.getLines().stream().mapToInt(Line::getCents).sum() + " cents on " + order.getPlaced();
    }
}
