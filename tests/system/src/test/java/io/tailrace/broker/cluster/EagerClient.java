// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A client that does not wait until a cluster is complete: it begins one transaction after the other, each with a record and a group's offset,
 * and takes no failure that its library does not get over by itself.
 */
final class EagerClient implements AutoCloseable {

    private static final String TOPIC = "eager";

    /** Nodes may take minutes to start, where an archive of their classes is made first. */
    private static final int TIMEOUT_MS = 600_000;

    private final Map<String, Object> config = new HashMap<>();
    private final CompletableFuture<Integer> ended;
    private volatile boolean stopping;

    /** Starts at once, even if no broker listens at these addresses yet. */
    EagerClient(String bootstrap) {
        config.put("bootstrap.servers", bootstrap);
        config.put("transactional.id", "eager");
        config.put("max.block.ms", TIMEOUT_MS);
        ended = CompletableFuture.supplyAsync(this::run, task -> new Thread(task).start());
    }

    private int run() {
        try (KafkaProducer<byte[], byte[]> producer =
                        new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
                KafkaConsumer<byte[], byte[]> group = new KafkaConsumer<>(
                        Map.of("bootstrap.servers", config.get("bootstrap.servers"), "group.id", TOPIC),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer())) {
            producer.initTransactions();
            int transactions = 0;
            while (!stopping) {
                producer.beginTransaction();
                var unused = producer.send(new ProducerRecord<>(TOPIC, new byte[10]));
                producer.sendOffsetsToTransaction(
                        Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(transactions)),
                        group.groupMetadata());
                producer.commitTransaction();
                transactions++;
            }
            return transactions;
        }
    }

    /** Ends after the transaction in hand; fails if any failed. How many there were. */
    int stop() throws Exception {
        stopping = true;
        return ended.get(120, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        stopping = true;
    }
}
