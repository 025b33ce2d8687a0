// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.tests;

import io.tailrace.testing.InMemoryBroker;
import java.util.List;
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
}
