// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.records;

import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Producers that write numbers, each to its own topic, while those topics are disturbed. Rejected records are reported,
 * acknowledged ones are in the log, and no producer needs a restart.
 */
public final class TroubledTopics implements AutoCloseable {

    /** So many more records show that a producer goes on. */
    private static final int SOME = 10;

    /** A producer that writes 0, 1, 2 and so on until it is stopped. */
    public interface Writer {

        String topic();

        /** The least number that is not written yet. */
        int next();

        /** Ends well, when all that was written is decided; a second time does nothing. */
        void end();

        /** Compares the producer's results with the log, for the numbers from {@code from} on. */
        void check(int from, List<Integer> found);
    }

    private final String bootstrap;
    private final Admin admin;
    private final short replicas;
    private final List<Writer> writers = new ArrayList<>();
    private final Map<String, Integer> madeAt = new HashMap<>();

    public TroubledTopics(String bootstrap, int replicas) {
        this.bootstrap = bootstrap;
        this.replicas = (short) replicas;
        this.admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    }

    public void create(String topic) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, 1, replicas))).all().get(60, TimeUnit.SECONDS);
        madeAt.put(topic, 0);
    }

    public void add(Writer writer) {
        writers.add(writer);
    }

    /** All topics are deleted and made again under the same names. */
    public void makeAnew() throws Exception {
        admin.deleteTopics(List.copyOf(madeAt.keySet())).all().get(60, TimeUnit.SECONDS);
        for (Writer writer : writers) {
            create(writer.topic());
            madeAt.put(writer.topic(), writer.next());
        }
    }

    /** Each topic has three partitions from now on, and all of them are written to. */
    public void addPartitions() throws Exception {
        Map<String, NewPartitions> more = new HashMap<>();
        madeAt.keySet().forEach(topic -> more.put(topic, NewPartitions.increaseTo(3)));
        admin.createPartitions(more).all().get(60, TimeUnit.SECONDS);
        for (Writer writer : writers) {
            await().alias(writer.topic()).atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> assertThat(
                            ends(writer.topic(), 3))
                    .hasSize(3)
                    .doesNotContain(0L));
        }
    }

    /** Every writer goes on. */
    public void awaitProgress(int partitions) {
        for (Writer writer : writers) {
            long[] before = {-1};
            await().alias(writer.topic()).atMost(TIMEOUT).ignoreExceptions().until(() -> {
                long now = ends(writer.topic(), partitions).stream()
                        .mapToLong(it -> it)
                        .sum();
                before[0] = before[0] < 0 ? now : before[0];
                return now >= before[0] + SOME;
            });
        }
    }

    private List<Long> ends(String topic, int partitions) throws Exception {
        Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
        IntStream.range(0, partitions).forEach(i -> asked.put(new TopicPartition(topic, i), OffsetSpec.latest()));
        return admin.listOffsets(asked).all().get(30, TimeUnit.SECONDS).values().stream()
                .map(found -> found.offset())
                .toList();
    }

    /** All of them. */
    public Collection<TopicDescription> describe() throws Exception {
        return admin.describeTopics(madeAt.keySet())
                .allTopicNames()
                .get(30, TimeUnit.SECONDS)
                .values();
    }

    /** Stops all writers, and compares their results with the log. */
    public void judge() {
        writers.forEach(Writer::end);
        for (Writer writer : writers) {
            writer.check(madeAt.getOrDefault(writer.topic(), 0), read(writer.topic()));
        }
    }

    @Override
    public void close() {
        writers.forEach(Writer::end);
        admin.close();
    }

    /** All numbers of a topic; those of one partition in order. */
    private List<Integer> read(String topic) {
        Map<String, Object> config = Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest");
        List<Integer> found = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            for (PartitionInfo each : consumer.partitionsFor(topic)) {
                TopicPartition partition = new TopicPartition(topic, each.partition());
                consumer.assign(List.of(partition));
                long end = consumer.endOffsets(List.of(partition)).get(partition);
                while (consumer.position(partition) < end) {
                    consumer.poll(Duration.ofMillis(500)).forEach(record -> found.add(Integer.valueOf(record.value())));
                }
            }
        }
        return Collections.unmodifiableList(found);
    }
}
