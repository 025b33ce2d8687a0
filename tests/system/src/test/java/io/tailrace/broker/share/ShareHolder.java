// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A share consumer in a process of its own, to be killed: it takes records, says how many, and keeps them. */
final class ShareHolder {

    private ShareHolder() {}

    /** @param args address of the broker, group, topic */
    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "group.id", args[1]);
        try (KafkaShareConsumer<String, String> consumer =
                new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args[2]));
            int held = 0;
            while (held == 0) {
                held = consumer.poll(Duration.ofSeconds(1)).count();
            }
            System.out.println("holds " + held);
            int unused = System.in.read();
        }
    }
}
