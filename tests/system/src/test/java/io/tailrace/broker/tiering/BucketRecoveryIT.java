// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.tiering.Stores.tiering;
import static io.tailrace.broker.tiering.Tiers.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.StockClients;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Minio;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes lose all their disks, and a new cluster gets the records back from a bucket of MinIO. */
@Tag("cluster")
final class BucketRecoveryIT {
    private static final String BUCKET = "records";
    private static final List<String> CODECS = List.of("gzip", "snappy", "lz4", "zstd");
    private static final List<TopicPartition> PLAIN = partitions("plain", 3);
    private static final List<TopicPartition> COMPRESSED = partitions("compressed", CODECS.size());
    private static final List<TopicPartition> PAYMENTS = partitions("payments", 2);
    private static final List<TopicPartition> ALL =
            Stream.of(PLAIN, COMPRESSED, PAYMENTS).flatMap(List::stream).toList();

    @TempDir
    private Path dir;

    private final BrokerFixture[] nodes = new BrokerFixture[3];

    /** The number of the record at each offset, as the producers were told. */
    private final Map<TopicPartition, SortedMap<Long, Integer>> written = new HashMap<>();

    private final Map<TopicPartition, SortedMap<Long, Integer>> committed = new HashMap<>();
    private int nextNumber;

    @Test
    void aNewClusterServesEveryUploadedRecordAtItsOffset() throws Exception {
        ALL.forEach(it -> written.put(it, new TreeMap<>()));
        ALL.forEach(it -> committed.put(it, new TreeMap<>()));
        try (Minio minio = Minio.start(dir.resolve("minio"))) {
            minio.createBucket(BUCKET);
            Map<String, String> store = minio.settings("remote.storage", BUCKET);
            Map<TopicPartition, Long> ends = new HashMap<>();
            try {
                start(store);
                createTopics();
                writeAll();
                try (Admin admin = nodes[0].admin()) {
                    for (TopicPartition it : ALL) {
                        ends.put(it, Tiers.offset(admin, it, OffsetSpec.latest()));
                    }
                    // The active segments are uploaded too.
                    for (List<TopicPartition> topic : List.of(PLAIN, COMPRESSED, PAYMENTS)) {
                        Tiers.configure(admin, topic.getFirst(), "local.retention.ms", "1");
                    }
                }
                for (TopicPartition it : ALL) {
                    Stores.awaitDescribed(nodes[0], it, ends.get(it));
                }
            } finally {
                stopAndErase();
            }
            assertThat(Stores.listOffline(store)).contains("plain", "compressed", "payments", "exit 0");
            SortedMap<String, Long> objects = minio.list(BUCKET);

            try {
                start(store);
                eventually(
                        () -> assertThat(tiering(nodes[1], "attach", "--all")).endsWith("exit 0"));
                assertRecords();
                writeAll();
                try (Admin admin = nodes[0].admin()) {
                    eventually(() -> assertThat(
                                    ClusterProcesses.describe(admin, "payments").partitions())
                            .allSatisfy(it -> assertThat(it.isr()).hasSize(3)));
                    ALL.forEach(it -> Tiers.awaitLocalStart(admin, it, ends.get(it) + 1));
                }
                nodes[2].close();
                nodes[2] = null;
                assertRecords();
                assertThat(minio.list(BUCKET)).containsAllEntriesOf(objects);
            } finally {
                stopAndErase();
            }
        }
    }

    private void createTopics() throws Exception {
        try (Admin admin = nodes[0].admin()) {
            for (List<TopicPartition> partitions : List.of(PLAIN, COMPRESSED, PAYMENTS)) {
                NewTopic topic = new NewTopic(partitions.getFirst().topic(), partitions.size(), (short) 3)
                        .configs(Tiers.map(Tiers.topicSettings()));
                eventually(() -> StockClients.createTopics(admin, topic));
            }
        }
    }

    /** The transactions of two producers interleave, and span objects. Both clusters see the same transactional ids. */
    private void writeAll() throws Exception {
        try (var one = nodes[0].producer("transactional.id", "one", "linger.ms", "0");
                var other = nodes[1].producer("transactional.id", "other", "linger.ms", "0")) {
            List<KafkaProducer<byte[], byte[]>> producers = List.of(one, other);
            producers.forEach(KafkaProducer::initTransactions);
            for (int round = 0; round < 3; round++) {
                producers.forEach(KafkaProducer::beginTransaction);
                for (int i = 0; i < 12; i++) {
                    send(producers.get(i % 2), PAYMENTS.get(i / 2 % 2), round != i % 2);
                }
                for (int producer = 0; producer < 2; producer++) {
                    if (round == producer) {
                        producers.get(producer).abortTransaction();
                    } else {
                        producers.get(producer).commitTransaction();
                    }
                }
            }
            one.beginTransaction();
            for (TopicPartition partition : PAYMENTS) {
                send(one, partition, true);
            }
            one.commitTransaction();
        }
        try (var producer = nodes[0].producer("enable.idempotence", "false", "linger.ms", "0")) {
            for (int i = 0; i < 30; i++) {
                send(producer, PLAIN.get(i % PLAIN.size()), true);
            }
        }
        for (TopicPartition partition : COMPRESSED) {
            String codec = CODECS.get(partition.partition());
            try (var producer =
                    nodes[0].producer("enable.idempotence", "false", "linger.ms", "0", "compression.type", codec)) {
                for (int i = 0; i < 5; i++) {
                    send(producer, partition, true);
                }
            }
        }
    }

    private void send(KafkaProducer<byte[], byte[]> producer, TopicPartition partition, boolean isCommitted)
            throws Exception {
        int number = nextNumber++;
        long offset = producer.send(Tiers.record(partition, number, null)).get().offset();
        assertThat(written.get(partition).put(offset, number)).isNull();
        if (isCommitted) {
            committed.get(partition).put(offset, number);
        }
    }

    private void assertRecords() {
        assertThat(consume("read_uncommitted")).isEqualTo(written);
        assertThat(consume("read_committed")).isEqualTo(committed).isNotEqualTo(written);
    }

    private Map<TopicPartition, SortedMap<Long, Integer>> consume(String isolation) {
        Map<TopicPartition, SortedMap<Long, Integer>> found = new HashMap<>();
        try (KafkaConsumer<byte[], byte[]> consumer = nodes[0].consumer(ALL.getFirst(), "isolation.level", isolation)) {
            consumer.assign(ALL);
            Stores.pollUntil(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> {
                    TopicPartition partition = new TopicPartition(record.topic(), record.partition());
                    int number = Tiers.number(record);
                    assertThat(record.value())
                            .isEqualTo(Tiers.record(partition, number, null).value());
                    found.computeIfAbsent(partition, first -> new TreeMap<>()).put(record.offset(), number);
                });
                return ALL.stream()
                        .allMatch(it -> consumer.position(it) > written.get(it).lastKey());
            });
        }
        return found;
    }

    private void start(Map<String, String> store) {
        List<String> addresses = Stream.generate(() -> "127.0.0.1:" + FreePorts.inARow(3))
                .limit(3)
                .toList();
        together(index -> {
            Map<String, String> settings = Tiers.map(new Tiers(dir).settings());
            settings.putAll(store);
            settings.put("node.id", Integer.toString(index + 1));
            settings.put("listeners", "PLAINTEXT://127.0.0.1:" + FreePorts.one());
            settings.put("cluster.listener", addresses.get(index));
            settings.put("cluster.secret", "the secret of the tests");
            settings.put("controller.quorum.bootstrap.servers", String.join(",", addresses));
            settings.put("controlled.shutdown.wait.ms", "0");
            nodes[index] = BrokerFixture.start(dir.resolve("disks/node" + index), Stores.pairs(settings));
        });
    }

    private void stopAndErase() throws IOException {
        together(index -> {
            if (nodes[index] != null) {
                nodes[index].close();
                nodes[index] = null;
            }
        });
        List<Path> files;
        try (Stream<Path> all = Files.walk(Files.createDirectories(dir.resolve("disks")))) {
            files = new ArrayList<>(all.toList());
        }
        for (Path file : files.reversed()) {
            Files.delete(file);
        }
    }

    private static void together(IntConsumer step) {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            IntStream.range(0, 3)
                    .mapToObj(index -> CompletableFuture.runAsync(() -> step.accept(index), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static List<TopicPartition> partitions(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(index -> new TopicPartition(topic, index))
                .toList();
    }
}
