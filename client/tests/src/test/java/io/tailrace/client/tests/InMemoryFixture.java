// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.Processing;
import io.tailrace.testing.InMemoryBroker;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterEach;

/** A broker of its own for each test, for tests that inject failures. */
abstract class InMemoryFixture extends ClientFixture {

    final InMemoryBroker broker = InMemoryBroker.start();

    @Override
    final String address() {
        return broker.address();
    }

    @AfterEach
    void stop() {
        broker.close();
    }

    void write(String... values) {
        Stream.of(values).forEach(value -> broker.write(orders, "k", value));
    }

    List<String> values(String topic) {
        return broker.records(topic).stream().map(ConsumerRecord::value).toList();
    }

    /** Processes the orders as "records", "batches" or "transactions". */
    Processing<String, String> process(String mode, Function<String, Uni<?>> work) {
        return switch (mode) {
            case "records" -> consumer.process(group, orders, order -> work.apply(order.value()));
            case "batches" ->
                consumer.process(group, orders)
                        .inBatches(
                                1,
                                Duration.ZERO,
                                batch -> work.apply(batch.getFirst().value()));
            default ->
                consumer.process(group, orders).inTransactions(producer, (order, tx) -> work.apply(order.value()));
        };
    }
}
