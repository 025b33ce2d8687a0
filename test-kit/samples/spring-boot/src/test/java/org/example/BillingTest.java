// SPDX-License-Identifier: Apache-2.0
package org.example;

import static io.tailrace.client.RecordFormat.strings;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.client.Start;
import io.tailrace.client.TailraceClient;
import io.tailrace.testing.spring.WithTailraceNode;
import java.time.Duration;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest
@WithTailraceNode
class BillingTest {

    @Test
    void billsAnOrder(@Autowired TailraceClient client) {
        var order = new ProducerRecord<>("orders", "ada", "{\"customer\":\"ada\",\"apples\":3}");
        var bill = client.producer(strings(), strings())
                .send(order)
                .chain(() -> client.consumer(strings(), strings()).read("bills", Start.earliest()).toUni())
                .await()
                .atMost(Duration.ofMinutes(2));
        assertThat(bill.value()).isEqualTo("{\"customer\":\"ada\",\"cents\":150}");
    }
}
