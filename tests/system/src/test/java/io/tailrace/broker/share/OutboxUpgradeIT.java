// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.share;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.StockClients;
import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.support.TestOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Node 2 of three runs the previous release. Leaders of both releases are killed while they write dead letters. */
@Tag("cluster")
@Timeout(900)
@EnabledIf(TestOptions.HAS_EARLIER)
final class OutboxUpgradeIT {
    private static final int PARTITIONS = 6;
    private static final int RECORDS = 3_000;
    private static final String[] SETTINGS = {
        "offsets.topic.num.partitions", "1", "share.coordinator.state.topic.num.partitions", "3"
    };

    @Test
    void eachRejectedRecordHasOneLetter(@TempDir Path dir) throws Exception {
        List<String> earlier = new ArrayList<>(List.of(Command.jdkTool("java")));
        earlier.addAll(NodeJvm.SMALL);
        earlier.addAll(List.of("-jar", TestOptions.upgradedJar()));
        try (ClusterProcesses cluster = new ClusterProcesses(dir, 3);
                Admin admin = cluster.admin()) {
            cluster.start(1, SETTINGS);
            cluster.start(2, earlier, SETTINGS);
            cluster.start(3, SETTINGS);
            StockClients.createTopics(
                    admin,
                    new NewTopic("work", PARTITIONS, (short) 3),
                    new NewTopic("dlq.work", PARTITIONS, (short) 3)
                            .configs(Map.of("errors.deadletterqueue.group.enable", "true")));
            ShareClients.configure(admin, "workers", "share.auto.offset.reset", "earliest");
            ShareClients.configure(admin, "workers", "errors.deadletterqueue.topic.name", "dlq.work");
            cluster.clients().produce(RECORDS, i -> new ProducerRecord<>("work", i % PARTITIONS, null, "v"));
            Map<String, Object> config = Map.of(
                    "bootstrap.servers",
                    cluster.bootstrap(),
                    "group.id",
                    "workers",
                    "share.acknowledgement.mode",
                    "explicit",
                    "share.acquire.mode",
                    "record_limit",
                    "max.poll.records",
                    "50");
            try (var member = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
                    var reader = cluster.clients().stringConsumer("auto.offset.reset", "earliest")) {
                member.subscribe(List.of("work"));
                reader.assign(IntStream.range(0, PARTITIONS)
                        .mapToObj(i -> new TopicPartition("dlq.work", i))
                        .toList());
                List<String> letters = new ArrayList<>();
                rejectUntil(member, reader, letters, RECORDS / 4);
                cluster.kill(1);
                cluster.start(1, SETTINGS);
                cluster.awaitServing();
                rejectUntil(member, reader, letters, RECORDS / 2);
                cluster.kill(2);
                rejectUntil(member, reader, letters, RECORDS);

                assertThat(letters).doesNotHaveDuplicates();
                assertThat(StockClients.readAll(reader)).isEmpty();
            }
        }
    }

    private static void rejectUntil(
            KafkaShareConsumer<String, String> member,
            KafkaConsumer<String, String> reader,
            List<String> letters,
            int count) {
        Eventually.await().pollInterval(Duration.ofMillis(1)).until(() -> {
            reader.poll(Duration.ofMillis(10))
                    .forEach(it -> letters.add(it.partition() + ":"
                            + new String(
                                    it.headers()
                                            .lastHeader("__dlq.errors.offset")
                                            .value(),
                                    UTF_8)));
            member.poll(Duration.ofMillis(100)).forEach(it -> member.acknowledge(it, AcknowledgeType.REJECT));
            member.commitSync(Duration.ofSeconds(10));
            return letters.size() >= count;
        });
    }
}
