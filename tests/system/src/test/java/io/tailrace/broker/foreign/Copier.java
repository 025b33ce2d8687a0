// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Copies the topic {@code in} to the topic NAME in transactions, until an error. Arguments: ADDRESS NAME [CA.pem]. */
final class Copier {

    private Copier() {}

    public static void main(String[] arguments) {
        String name = arguments[1];
        Map<String, Object> config =
                new HashMap<>(Map.of("bootstrap.servers", arguments[0], "transactional.id", name, "group.id", name));
        config.putAll(
                Map.of("auto.offset.reset", "earliest", "enable.auto.commit", false, "group.protocol", "consumer"));
        if (arguments.length > 2) {
            config.putAll(Map.of(
                    "security.protocol", "SSL", "ssl.truststore.type", "PEM", "ssl.truststore.location", arguments[2]));
        }
        try (KafkaProducer<String, String> producer =
                        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
                KafkaConsumer<String, String> consumer =
                        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of("in"));
            while (true) {
                ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
                if (!records.isEmpty()) {
                    producer.beginTransaction();
                    records.forEach(it -> producer.send(new ProducerRecord<>(name, it.partition(), null, it.value())));
                    producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
                    producer.commitTransaction();
                }
            }
        }
    }
}
