// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.broker.StockClients.listOffset;
import static io.tailrace.support.Eventually.TIMEOUT;
import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.StockClients;
import io.tailrace.broker.access.Certificates;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.protocol.record.RecordBatchView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Stock clients and commands for one side of a mirror. */
final class MirrorClients implements AutoCloseable {

    final String address;
    final Admin admin;

    MirrorClients(String address) {
        this.address = address;
        this.admin = Admin.create(Map.of("bootstrap.servers", address));
    }

    /** Runs {@code tailrace mirror}, which must succeed, and returns its output. */
    String mirror(String... words) {
        TypedLine line = typed(words);
        assertThat(line.code()).as(line.complaints()).isZero();
        return String.join("\n", line.lines());
    }

    /** Why {@code tailrace mirror} fails; it must. */
    String rejected(String... words) {
        TypedLine line = typed(words);
        assertThat(line.code()).as("%s", line.lines()).isNotZero();
        return line.complaints();
    }

    /** Returns the output of {@code tailrace mirror status}, whatever its exit code. */
    String status() {
        return String.join("\n", typed("status").lines());
    }

    /** Waits until the status fails and contains the text. */
    void awaitProblem(String text) {
        eventually(() -> {
            TypedLine line = typed("status");
            assertThat(String.join("\n", line.lines())).contains(text);
            assertThat(line.code()).isEqualTo(1);
        });
    }

    TypedLine typed(String... words) {
        return TypedLine.run(
                address,
                new byte[0],
                Stream.concat(Stream.of("mirror"), Stream.of(words)).toArray(String[]::new));
    }

    /** Waits until the status shows no lag. */
    void awaitCopy(String topic) {
        eventually(() -> assertThat(status()).containsPattern("(?m)^" + topic + " +following +\\d+ +0 +-$"));
    }

    TopicPartition topic(String name, int partitions, String... settings) throws Exception {
        Map<String, String> configs = new HashMap<>();
        pairs(settings).forEach((key, value) -> configs.put(key, value.toString()));
        createTopics(admin, new NewTopic(name, partitions, (short) 1).configs(configs));
        TopicPartition last = new TopicPartition(name, partitions - 1);
        eventually(() -> assertThat(end(last)).isZero());
        return new TopicPartition(name, 0);
    }

    KafkaProducer<String, String> producer(String... settings) {
        return new KafkaProducer<>(config(settings), new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(String... settings) {
        Map<String, Object> config = config(settings);
        config.putIfAbsent("enable.auto.commit", "false");
        config.putIfAbsent("fetch.max.wait.ms", "20");
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    /** Writes records with the values {@code prefix0}, {@code prefix1} and so on. */
    void write(TopicPartition partition, String prefix, int count, String... settings) throws Exception {
        try (KafkaProducer<String, String> producer = producer(settings)) {
            write(producer, partition, prefix, count);
        }
    }

    static void write(KafkaProducer<String, String> producer, TopicPartition partition, String prefix, int count)
            throws Exception {
        var sent = IntStream.range(0, count)
                .mapToObj(i -> producer.send(
                        new ProducerRecord<>(partition.topic(), partition.partition(), "key" + i, prefix + i)))
                .toList();
        producer.flush();
        for (var one : sent) {
            one.get();
        }
    }

    /** All committed records, as {@code offset=value}. */
    List<String> read(TopicPartition partition) {
        try (KafkaConsumer<String, String> consumer =
                consumer("isolation.level", "read_committed", "auto.offset.reset", "earliest")) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            List<String> records = new ArrayList<>();
            while (consumer.position(partition) < end) {
                assertThat(System.nanoTime()).as("time to read " + partition).isLessThan(deadline);
                consumer.poll(Duration.ofMillis(20)).forEach(it -> records.add(it.offset() + "=" + it.value()));
            }
            return records;
        }
    }

    long start(TopicPartition partition) throws Exception {
        return listOffset(admin, partition, OffsetSpec.earliest());
    }

    long end(TopicPartition partition) throws Exception {
        return listOffset(admin, partition, OffsetSpec.latest());
    }

    void commit(String group, TopicPartition partition, long offset) throws Exception {
        admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset, "at " + offset)))
                .all()
                .get();
    }

    Map<TopicPartition, OffsetAndMetadata> committed(String group) throws Exception {
        return StockClients.committed(admin, group);
    }

    /** Returns the start offsets of a share group. */
    Map<TopicPartition, Long> shareOffsets(String group) throws Exception {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(group)
                .get()
                .forEach((partition, found) -> offsets.put(partition, found == null ? -1 : found.startOffset()));
        offsets.values().removeIf(offset -> offset < 0);
        return offsets;
    }

    void set(String topic, String name, String value) throws Exception {
        AlterConfigOp change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), List.of(change)))
                .all()
                .get();
    }

    Uuid topicId(String topic) throws Exception {
        return admin.describeTopics(List.of(topic))
                .topicNameValues()
                .get(topic)
                .get()
                .topicId();
    }

    String setting(String topic, String name) throws Exception {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        return admin.describeConfigs(List.of(resource))
                .all()
                .get()
                .get(resource)
                .get(name)
                .value();
    }

    /** The bytes of each batch in the partition's files that ends at {@code from} or later. */
    static List<ByteBuffer> batches(Path data, TopicPartition partition, long from) throws IOException {
        List<ByteBuffer> batches = new ArrayList<>();
        try (Stream<Path> files = Files.list(data.resolve(partition.toString()))) {
            for (Path segment :
                    files.filter(it -> it.toString().endsWith(".log")).sorted().toList()) {
                ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segment));
                for (RecordBatchView batch = new RecordBatchView().over(bytes); batch.next(); ) {
                    if (batch.lastOffset() >= from) {
                        batches.add(bytes.slice(batch.position(), batch.sizeInBytes()));
                    }
                }
            }
        }
        return batches;
    }

    /** Writes the certificate of a key store as PEM, beside it. */
    static Path certificateOf(Path identity, String alias) throws Exception {
        KeyStore store = KeyStore.getInstance(identity.toFile(), Certificates.PASSWORD.toCharArray());
        String text = Base64.getMimeEncoder()
                .encodeToString(store.getCertificate(alias).getEncoded());
        return Files.writeString(
                identity.resolveSibling(alias + "-ca.pem"),
                "-----BEGIN CERTIFICATE-----\n" + text + "\n-----END CERTIFICATE-----\n");
    }

    private Map<String, Object> config(String... settings) {
        Map<String, Object> config = pairs(settings);
        config.put("bootstrap.servers", address);
        return config;
    }

    private static Map<String, Object> pairs(String... settings) {
        Map<String, Object> pairs = new HashMap<>();
        for (int i = 0; i < settings.length; i += 2) {
            pairs.put(settings[i], settings[i + 1]);
        }
        return pairs;
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
    }
}
