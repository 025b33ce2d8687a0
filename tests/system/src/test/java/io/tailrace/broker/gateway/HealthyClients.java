// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.StockClients;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** A Kafka producer, a consumer and ten pages, which must get every record of their topic on their first connections. */
final class HealthyClients implements AutoCloseable {

    static final String TOPIC = "news";
    static final String HELLO = "{\"type\":\"hello\"}";
    static final String SUBSCRIBE =
            "{\"type\":\"sub\",\"id\":1,\"topic\":\"news\",\"credit\":{\"records\":100000,\"bytes\":100000000}}";

    private final KafkaProducer<String, String> producer;
    private final KafkaConsumer<String, String> consumer;
    private final List<Socket> pages = new ArrayList<>();

    HealthyClients(StockClients kafka, HttpClient http, URI socketAddress) throws Exception {
        TopicPartition partition = kafka.topic(TOPIC, 1);
        producer = kafka.stringProducer();
        consumer = kafka.stringConsumer();
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        for (int i = 0; i < 10; i++) {
            Socket page = Socket.open(http, socketAddress);
            pages.add(page);
            page.send(HELLO);
            page.send(SUBSCRIBE);
            page.next("subbed");
        }
        exchange(1, 10);
    }

    KafkaProducer<String, String> producer() {
        return producer;
    }

    /** Writes records one at a time, checks that all clients get them in order, and returns their values. */
    List<String> exchange(int count, int bytes) throws Exception {
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String value = i + "x".repeat(bytes);
            sent.add(value);
            producer.send(new ProducerRecord<>(TOPIC, value)).get();
            for (Socket page : pages) {
                assertThat(page.values(1)).containsExactly(value);
            }
        }
        List<String> consumed = new ArrayList<>();
        until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> consumed.add(record.value()));
            return consumed.size() >= count;
        });
        assertThat(consumed).isEqualTo(sent);
        return sent;
    }

    @Override
    public void close() {
        pages.forEach(Socket::close);
        producer.close(Duration.ZERO);
        consumer.close();
    }
}
