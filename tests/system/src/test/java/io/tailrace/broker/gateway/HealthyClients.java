// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.StockClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** A Kafka producer, a consumer and ten pages, which must get every record of their topic on their first connections. */
final class HealthyClients implements AutoCloseable {

    private final GatewayNode node;
    private final KafkaProducer<String, String> producer;
    private final KafkaConsumer<String, String> consumer;
    private final List<Socket> pages = new ArrayList<>();

    HealthyClients(GatewayNode node) throws Exception {
        this.node = node;
        StockClients kafka = node.kafka();
        node.createTopic(topic(), 1, node.cluster().size());
        TopicPartition partition = new TopicPartition(topic(), 0);
        producer = kafka.stringProducer();
        consumer = kafka.stringConsumer();
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        for (int i = 0; i < 10; i++) {
            Socket page = Socket.open(GatewayNode.HTTP, node.uri("ws", "/v1/socket"));
            pages.add(page);
            TokenIssuer.send(page, Crowd.HELLO);
            TokenIssuer.send(page, subscription());
            if (page.next("subbed").getJsonObject("positions").isEmpty()) {
                page.next("assigned");
            }
        }
        exchange(2, 10);
    }

    String topic() {
        return "news" + node.id();
    }

    /** Returns the frame with which the pages have subscribed. */
    String subscription() {
        return Crowd.frame("sub", 1, topic(), "'from':'latest'");
    }

    KafkaProducer<String, String> producer() {
        return producer;
    }

    /** Writes records one at a time, the first from a page, checks that all clients get them in order, and returns their values. */
    List<String> exchange(int count, int bytes) throws Exception {
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String value = i + "x".repeat(bytes);
            sent.add(value);
            if (i == 0) {
                TokenIssuer.send(pages.getFirst(), Crowd.publish(topic(), "key", value));
            } else {
                producer.send(new ProducerRecord<>(topic(), value)).get();
            }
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
