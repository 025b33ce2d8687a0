// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.tiering.Tiers.awaitLocalStart;
import static io.tailrace.broker.tiering.Tiers.eventually;
import static io.tailrace.broker.tiering.Tiers.offset;
import static io.tailrace.broker.tiering.Tiers.topicSettings;
import static io.tailrace.broker.tiering.Tiers.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.log.TopicSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node with a slow bucket, a small cache, or records with unusual timestamps. */
final class TieredTransfersIT {
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    @TempDir
    private Path dir;

    @AutoClose
    private final SlowBucket bucket = new SlowBucket();

    private BrokerFixture start(String... more) {
        Stream<String> store =
                bucket.settings().entrySet().stream().flatMap(it -> Stream.of(it.getKey(), it.getValue()));
        return BrokerFixture.start(
                dir.resolve("data"),
                new Tiers(dir).settings(Stream.concat(store, Stream.of(more)).toArray(String[]::new)));
    }

    @Test
    void uploadsContinueWhileDeletionsHang() throws Exception {
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            TopicPartition events = node.topic("events", 1, topicSettings());
            write(node, events, 0, 7);
            awaitLocalStart(admin, events, 6);
            bucket.holdsDeletions = true;
            admin.deleteRecords(Map.of(events, RecordsToDelete.beforeOffset(3)))
                    .all()
                    .get();
            eventually(() -> assertThat(bucket.heldDeletions).hasPositiveValue());

            write(node, events, 7, 13);

            awaitLocalStart(admin, events, 12);
        }
    }

    @Test
    void anActiveSegmentWithOldTimestampsIsUploadedOnceForEachRetentionCheck() throws Exception {
        try (BrokerFixture node = start("log.retention.check.interval.ms", "3600000");
                Admin admin = node.admin();
                KafkaProducer<byte[], byte[]> producer = node.producer("enable.idempotence", "false")) {
            TopicPartition replay = node.topic("replay", 1, topicSettings("local.retention.ms", "3600000"));
            TopicPartition other = node.topic("other", 1, topicSettings());
            long yesterdayMs = System.currentTimeMillis() - DAY_MS;
            producer.send(Tiers.record(replay, 0, yesterdayMs)).get();
            awaitLocalStart(admin, replay, 1);

            producer.send(Tiers.record(replay, 1, yesterdayMs)).get();
            write(node, other, 0, 4); // by the time of this upload and deletion, the other partition has had its turn
            awaitLocalStart(admin, other, 3);

            assertThat(offset(admin, replay, OffsetSpec.latestTiered())).isZero();
        }
    }

    @Test
    void aBackfillWithOldTimestampsIsNotUploadedAtEachRetentionCheck() throws Exception {
        try (BrokerFixture node = start();
                Admin admin = node.admin();
                KafkaProducer<byte[], byte[]> producer = node.producer("enable.idempotence", "false")) {
            TopicPartition replay = node.topic("replay", 1, topicSettings("local.retention.ms", "3600000"));
            TopicPartition clock = node.topic("clock", 1, topicSettings("local.retention.ms", "1"));
            long yesterdayMs = System.currentTimeMillis() - DAY_MS;
            producer.send(Tiers.record(replay, 0, yesterdayMs)).get();
            awaitLocalStart(admin, replay, 1);

            producer.send(Tiers.record(replay, 1, yesterdayMs)).get();
            for (int check = 0; check < 3; check++) { // each of these uploads waits for a retention check
                write(node, clock, check, check + 1);
                awaitLocalStart(admin, clock, check + 1);
            }

            assertThat(offset(admin, replay, OffsetSpec.latestTiered())).isZero();
        }
    }

    /** KAFKA-20609. */
    @Test
    void aTimestampInTheFutureKeepsNoSegmentOnTheDisk() throws Exception {
        try (BrokerFixture node = start();
                Admin admin = node.admin();
                KafkaProducer<byte[], byte[]> producer = node.producer("enable.idempotence", "false")) {
            TopicPartition events = node.topic(
                    "events",
                    1,
                    topicSettings(
                            "local.retention.bytes", "-2",
                            "local.retention.ms", "1000",
                            "remote.copy.lag.ms", "500",
                            "message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE)));
            producer.send(Tiers.record(events, 0, System.currentTimeMillis() + 365 * DAY_MS))
                    .get();
            write(node, events, 1, 7);

            awaitLocalStart(admin, events, 6);
        }
    }

    @Test
    void aFullCacheIsNoFailureOfTheStore() throws Exception {
        try (BrokerFixture node = start("remote.storage.cache.bytes", "4194304");
                Admin admin = node.admin();
                KafkaProducer<byte[], byte[]> producer = node.producer("enable.idempotence", "false")) {
            node.topic(
                    "wide",
                    8,
                    topicSettings("local.retention.ms", "1", TopicSettings.INTERNAL_SEGMENT_BYTES, "1000000"));
            List<TopicPartition> partitions = IntStream.range(0, 8)
                    .mapToObj(index -> new TopicPartition("wide", index))
                    .toList();
            partitions.forEach(
                    it -> producer.send(new ProducerRecord<>("wide", it.partition(), null, new byte[900_000])));
            partitions.forEach(it -> awaitLocalStart(admin, it, 1));
            bucket.readDelayMs = 100;

            try (KafkaConsumer<byte[], byte[]> consumer = node.consumer(partitions.getFirst())) {
                consumer.assign(partitions);
                consumer.seekToBeginning(partitions);
                assertThat(BrokerFixture.poll(consumer, 8)).hasSize(8);
            }
            assertThat(Tiers.get(node, "metrics")).contains("tailrace_remote_errors_total{operation=\"download\"} 0");
        }
    }

    /** librdkafka does not repeat such a request, so the first response must have the offset. */
    @Test
    void aSearchByTimeWaitsForASlowStore() throws Exception {
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            TopicPartition events = node.topic("events", 1, topicSettings());
            write(node, events, 0, 4);
            awaitLocalStart(admin, events, 3);
            bucket.readDelayMs = 3_000; // for the index, and again for the block

            try (Admin once = Admin.create(Map.of("bootstrap.servers", node.address(), "retries", "0"))) {
                assertThat(offset(once, events, OffsetSpec.forTimestamp(1))).isZero();
            }
        }
    }
}
