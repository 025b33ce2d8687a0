// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.tiering.Stores.tiering;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.log.TopicSettings;
import io.tailrace.support.TestOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Counts the requests to a slow bucket. With {@code -Dtailrace.full=true} the same tests run at full size with 50 ms
 * for each read, and print their times.
 */
final class RemoteRequestsIT {
    private static final boolean IS_BENCHMARK = TestOptions.isFull();
    private static final long DELAY_MS = IS_BENCHMARK ? 50 : 200;
    private static final long FIRST_MS = 1_000_000;

    /** Four records make a block of an object. */
    private static final int LARGE_RECORD_BYTES = 260_000;

    @TempDir
    private Path dir;

    private final SlowBucket bucket = new SlowBucket();

    @AfterEach
    void closeBucket() {
        bucket.close();
    }

    @Test
    void attachingListsEachPartitionAndDownloadsNoRecords() throws Exception {
        int partitions = IS_BENCHMARK ? 10 : 2;
        int objects = IS_BENCHMARK ? 100 : 20;
        try (BrokerFixture node = start("old")) {
            fill(node, partitions, objects, Integer.getInteger("tailrace.benchmark.object.bytes", 1_000), 1_024);
        }
        try (BrokerFixture node = start("new")) {
            String report = measure("attach " + partitions * objects + " objects", () -> {
                String printed = tiering(node, "attach", "--all");
                assertThat(bucket.reads).hasValueLessThanOrEqualTo(20 + 5 * partitions);
                return printed;
            });

            assertThat(report).contains(partitions * objects + " offsets", "exit 0");
            assertThat(bucket.recordReads).hasValueLessThanOrEqualTo(1); // the scrub may have begun
        }
    }

    @Test
    void aRewindByTimeSearchesThePartitionsInParallel() throws Exception {
        int count = IS_BENCHMARK ? 200 : 8;
        try (BrokerFixture node = start("data");
                KafkaConsumer<byte[], byte[]> consumer = node.consumer(new TopicPartition("events", 0))) {
            Map<TopicPartition, Long> times = new HashMap<>();
            // The wanted object is a member of a group, which costs one more request.
            fill(node, count, 18, 1_000, 1_024).forEach(partition -> times.put(partition, FIRST_MS + 5));

            var found = measure("rewind " + count + " partitions", () -> consumer.offsetsForTimes(times));

            assertThat(found.values()).hasSize(count).allMatch(it -> it.offset() == 5);
            assertThat(bucket.reads).hasValueLessThanOrEqualTo(20 + 4 * count);
            assertThat(bucket.maxReadsInFlight).hasValueGreaterThan(1);
        }
    }

    @Test
    void aConsumerHasSeveralLargeRequestsInFlight() throws Exception {
        int blocks = Integer.getInteger("tailrace.benchmark.mib", IS_BENCHMARK ? 384 : 48);
        try (BrokerFixture node = start("data")) {
            if (IS_BENCHMARK) {
                write(node, node.topic("local", 1, "retention.ms", "-1").topic(), 1, 4 * blocks, LARGE_RECORD_BYTES);
                for (int round = 0; round < 3; round++) {
                    measure("read " + blocks + " MiB from the disk", () -> consume(node, "local", 4 * blocks));
                }
            }
            fill(node, 1, 4 * blocks, LARGE_RECORD_BYTES, 64 << 20);

            // The benchmark's topic exceeds the cache, so each round downloads it again.
            for (int round = 0; round < (IS_BENCHMARK ? 3 : 1); round++) {
                measure("read " + blocks + " MiB from the bucket", () -> consume(node, "events", 4 * blocks));
                assertThat(bucket.recordReads).hasValueLessThanOrEqualTo(blocks / 2);
                assertThat(bucket.maxReadsInFlight).hasValueGreaterThan(1);
            }
        }
    }

    /** Each fetch takes only a part of a block, which must not end the read-ahead. */
    @Test
    void aConsumerWithSmallFetchesGetsTheReadAheadToo() throws Exception {
        int blocks = 32;
        try (BrokerFixture node = start("data")) {
            fill(node, 1, 4 * blocks, LARGE_RECORD_BYTES, 64 << 20);

            measure(
                    "read in small fetches",
                    () -> consume(node, "events", 4 * blocks, "max.partition.fetch.bytes", "600000"));

            assertThat(bucket.recordReads).hasValueLessThanOrEqualTo(blocks / 2);
            assertThat(bucket.maxReadsInFlight).hasValueGreaterThan(2);
        }
    }

    private BrokerFixture start(String name) {
        Map<String, String> settings = Tiers.map(new Tiers(dir).settings());
        settings.putAll(bucket.settings());
        return BrokerFixture.start(dir.resolve(name), Stores.pairs(settings));
    }

    /** Writes the topic {@code events}, and waits until all its records are only in the bucket. */
    private static List<TopicPartition> fill(BrokerFixture node, int count, int records, int bytes, int segmentBytes)
            throws Exception {
        String segment = Integer.toString(Math.max(segmentBytes, bytes + 1_000));
        node.topic("events", count, "retention.ms", "-1", TopicSettings.INTERNAL_SEGMENT_BYTES, segment);
        write(node, "events", count, records, bytes);
        List<TopicPartition> partitions = IntStream.range(0, count)
                .mapToObj(index -> new TopicPartition("events", index))
                .toList();
        try (Admin admin = node.admin()) {
            Tiers.configure(admin, partitions.getFirst(), "remote.storage.enable", "true", "local.retention.ms", "1");
            for (TopicPartition partition : partitions) {
                Tiers.awaitLocalStart(admin, partition, records);
                assertThat(Tiers.offset(admin, partition, OffsetSpec.earliest()))
                        .isZero();
            }
        }
        Stores.awaitDescribed(node, partitions.getLast(), records);
        return partitions;
    }

    private static void write(BrokerFixture node, String topic, int partitions, int records, int bytes)
            throws Exception {
        byte[] value = new byte[bytes];
        try (KafkaProducer<byte[], byte[]> producer =
                node.producer("enable.idempotence", "false", "batch.size", "0", "linger.ms", "0")) {
            for (int record = 0; record < records; record++) {
                long timestampMs = FIRST_MS + record;
                for (Future<?> sent : IntStream.range(0, partitions)
                        .mapToObj(it -> producer.send(new ProducerRecord<>(topic, it, timestampMs, null, value)))
                        .toList()) {
                    sent.get();
                }
            }
        }
    }

    private static long consume(BrokerFixture node, String topic, int records, String... settings) {
        TopicPartition partition = new TopicPartition(topic, 0);
        try (KafkaConsumer<byte[], byte[]> consumer = node.consumer(partition, settings)) {
            Stores.pollUntil(() -> {
                consumer.poll(Duration.ofMillis(100));
                return consumer.position(partition) >= records;
            });
            long position = consumer.position(partition);
            consumer.close(CloseOptions.timeout(Duration.ZERO));
            return position;
        }
    }

    private <T> T measure(String what, Supplier<T> work) {
        bucket.readDelayMs = DELAY_MS;
        bucket.reads.set(0);
        bucket.recordReads.set(0);
        bucket.maxReadsInFlight.set(0);
        long startNs = System.nanoTime();
        T result = work.get();
        if (IS_BENCHMARK) {
            System.out.printf(
                    "benchmark: %s: %d ms, %s requests, %s for records, up to %s in flight%n",
                    what,
                    (System.nanoTime() - startNs) / 1_000_000,
                    bucket.reads,
                    bucket.recordReads,
                    bucket.maxReadsInFlight);
        }
        bucket.readDelayMs = 0;
        return result;
    }
}
