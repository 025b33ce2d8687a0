// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.StockClients.listOffset;
import static io.tailrace.support.Eventually.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.config.BrokerConfig;
import io.tailrace.broker.config.RemoteStorageConfigKeys;
import io.tailrace.broker.store.ObjectStore;
import io.tailrace.broker.store.StoreAddress;
import io.tailrace.log.TopicSettings;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.awaitility.core.ThrowingRunnable;

/**
 * A remote store for tests, and the steps that they share. It is a directory, or with {@code -Dtailrace.s3.endpoint=URL}
 * the bucket {@code tailrace} of that server, with the key {@code test} and the secret {@code test}.
 */
final class Tiers {
    static final Duration TIMEOUT = Duration.ofSeconds(120);
    private static final String ENDPOINT = System.getProperty("tailrace.s3.endpoint", "");

    private final Path dir;
    private final String prefix = Uuid.randomUuid().toString();

    Tiers(Path dir) {
        this.dir = dir;
    }

    String[] settings(String... more) {
        Stream<String> store = ENDPOINT.isEmpty()
                ? Stream.of("remote.storage.to", dir.resolve("store").toString())
                : Stream.of(
                        "remote.storage.to",
                        "s3://tailrace/" + prefix,
                        "remote.storage.s3.endpoint",
                        ENDPOINT,
                        "remote.storage.s3.access.key.id",
                        "test",
                        "remote.storage.s3.secret.access.key",
                        "test");
        Stream<String> quick = Stream.of(
                "log.retention.check.interval.ms", "500",
                "log.segment.delete.delay.ms", "0",
                "offsets.topic.num.partitions", "1",
                "transaction.state.log.num.partitions", "1",
                "share.coordinator.state.topic.num.partitions", "1");
        return Stream.of(store, quick, Stream.of(more)).flatMap(it -> it).toArray(String[]::new);
    }

    /** Returns the settings of a topic with small segments, which leave the nodes once they are uploaded. */
    static String[] topicSettings(String... more) {
        Stream<String> own = Stream.of(
                "remote.storage.enable",
                "true",
                "local.retention.bytes",
                "1",
                "retention.ms",
                "-1",
                TopicSettings.INTERNAL_SEGMENT_BYTES,
                "4096");
        return Stream.concat(own, Stream.of(more)).toArray(String[]::new);
    }

    static Map<String, String> map(String... pairs) {
        Map<String, String> map = new HashMap<>();
        for (int i = 0; i < pairs.length; i += 2) {
            map.put(pairs[i], pairs[i + 1]);
        }
        return map;
    }

    /** Returns the sorted end offsets of the topic's objects. */
    List<Long> objects(Uuid topicId) throws IOException {
        Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
        StoreAddress address = RemoteStorageConfigKeys.of(BrokerConfig.of(map(settings())))
                .orElseThrow()
                .address();
        try (ObjectStore store = address.open(vertx, TIMEOUT.toMillis(), dir)) {
            List<Long> ends = new ArrayList<>();
            for (String root : list(store, "")) {
                for (String log : list(store, root)) {
                    if (log.startsWith(topicId.toString())) {
                        list(store, root + "/" + log).forEach(leaf -> ends.add(Long.parseLong(leaf.substring(0, 20))));
                    }
                }
            }
            return ends.stream().sorted().toList();
        } finally {
            vertx.close().await();
        }
    }

    private static List<String> list(ObjectStore store, String folder) throws IOException {
        List<String> names = new ArrayList<>();
        store.list(folder, names::add);
        return names;
    }

    static void eventually(ThrowingRunnable assertion) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(300))
                .ignoreExceptions()
                .untilAsserted(assertion);
    }

    static long offset(Admin admin, TopicPartition partition, OffsetSpec spec) throws Exception {
        return listOffset(admin, partition, spec);
    }

    static void awaitLocalStart(Admin admin, TopicPartition partition, long atLeast) {
        eventually(() ->
                assertThat(offset(admin, partition, OffsetSpec.earliestLocal())).isGreaterThanOrEqualTo(atLeast));
    }

    static void configure(Admin admin, TopicPartition partition, String... settings) throws Exception {
        List<AlterConfigOp> changes = map(settings).entrySet().stream()
                .map(it -> new AlterConfigOp(new ConfigEntry(it.getKey(), it.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, partition.topic()), changes))
                .all()
                .get();
    }

    static Uuid topicId(Admin admin, TopicPartition partition) {
        return ClusterProcesses.describe(admin, partition.topic()).topicId();
    }

    /** Writes the numbers {@code [from, to)} in records of 1,000 bytes, each in a batch of its own. */
    static void write(BrokerFixture node, TopicPartition partition, int from, int to) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = node.producer("enable.idempotence", "false", "linger.ms", "0")) {
            for (int number = from; number < to; number++) {
                producer.send(record(partition, number, null)).get();
            }
        }
    }

    static ProducerRecord<byte[], byte[]> record(TopicPartition partition, int number, Long timestampMs) {
        byte[] value = ("value-" + number + "-" + ".".repeat(1_000))
                .substring(0, 1_000)
                .getBytes(StandardCharsets.UTF_8);
        return new ProducerRecord<>(
                partition.topic(),
                partition.partition(),
                timestampMs,
                ("" + number).getBytes(StandardCharsets.UTF_8),
                value);
    }

    static int number(ConsumerRecord<byte[], byte[]> record) {
        return Integer.parseInt(new String(record.key(), StandardCharsets.UTF_8));
    }

    static List<Integer> numbers(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    /** Reads a whole partition, and returns the numbers of its records. */
    static List<Integer> read(BrokerFixture node, TopicPartition partition, String... settings) {
        List<Integer> numbers = new ArrayList<>();
        try (KafkaConsumer<byte[], byte[]> consumer = node.consumer(partition, settings)) {
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .pollInterval(Duration.ZERO)
                    .until(() -> {
                        consumer.poll(Duration.ofMillis(100)).forEach(record -> numbers.add(number(record)));
                        return consumer.position(partition) >= end;
                    });
        }
        return numbers;
    }

    static long localBytes(Path data, TopicPartition partition) throws IOException {
        try (Stream<Path> files = Files.list(data.resolve(partition.toString()))) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        }
    }

    static String get(BrokerFixture node, String path) throws Exception {
        return send(HttpRequest.newBuilder(URI.create(node.web() + path)));
    }

    static String send(HttpRequest.Builder request) throws Exception {
        try (HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return client.send(request.build(), HttpResponse.BodyHandlers.ofString())
                    .body();
        }
    }
}
