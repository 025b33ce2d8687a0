// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.broker.StockClients.listOffset;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.support.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A node never deletes or takes over a directory that is not the log that it means. */
@EnabledOnOs(OS.LINUX)
class ForeignFilesIT {

    @TempDir
    Path data;

    @Test
    void rejectsANameThatDiffersOnlyInCaseIfTheFileSystemIgnoresCase() throws Exception {
        try (BrokerFixture broker = BrokerFixture.start(data)) {
            // The node asks for this file in upper case to learn how the file system compares names.
            Files.createSymbolicLink(data.resolve("CHECKPOINT-SEQUENCE"), data.resolve("checkpoint-sequence"));
            broker.restart();
            createAndWrite(broker, "Orders");

            assertThatThrownBy(() -> createAndWrite(broker, "orders"))
                    .hasCauseInstanceOf(InvalidTopicException.class)
                    .hasMessageContaining("collides with topic 'Orders'")
                    .hasMessageContaining("ignores case");
        }
    }

    @Test
    void storesSuchNamesApartOtherwise() throws Exception {
        try (BrokerFixture broker = BrokerFixture.start(data)) {
            createAndWrite(broker, "Orders");
            createAndWrite(broker, "orders");
            broker.restart();

            assertThat(endOffset(broker, "Orders")).isOne();
            assertThat(endOffset(broker, "orders")).isOne();
        }
    }

    @Test
    void keepsACopyOfALogWhenItsTopicIsDeleted() throws Exception {
        try (BrokerFixture broker = BrokerFixture.start(data)) {
            createAndWrite(broker, "orders");
            Path segment = copy("orders-0", "orders-saved-0");
            broker.restart();

            try (Admin admin = broker.admin()) {
                admin.deleteTopics(List.of("orders")).all().get();
            }
            Eventually.until(() -> Files.notExists(data.resolve("orders-0")));
            broker.restart();
            createAndWrite(broker, "marker");

            assertThat(segment).isNotEmptyFile();
        }
    }

    @Test
    void keepsTheRecordsOfALogWithTheIdOfAnotherTopicWhenItsNameIsNeeded() throws Exception {
        try (BrokerFixture broker = BrokerFixture.start(data)) {
            createAndWrite(broker, "orders");
            Path segment = copy("orders-0", "saved-0");
            broker.restart();

            createAndWrite(broker, "saved");

            assertThat(endOffset(broker, "saved")).isOne();
            try (Stream<Path> all = Files.list(data)) {
                assertThat(all.filter(path -> path.toString().endsWith("-stray")))
                        .singleElement()
                        .satisfies(stray ->
                                assertThat(stray.resolve(segment.getFileName())).isNotEmptyFile());
            }
        }
    }

    /** Copies a log's topic id and first segment, and returns the new segment. */
    private Path copy(String from, String to) throws IOException {
        Path target = Files.createDirectory(data.resolve(to));
        String segment = "0".repeat(20) + ".log";
        for (String name : List.of("partition.metadata", segment)) {
            Files.copy(data.resolve(from).resolve(name), target.resolve(name));
        }
        return target.resolve(segment);
    }

    private static void createAndWrite(BrokerFixture broker, String topic) throws Exception {
        try (Admin admin = broker.admin();
                KafkaProducer<byte[], byte[]> producer = broker.producer()) {
            createTopics(admin, new NewTopic(topic, 1, (short) 1));
            producer.send(new ProducerRecord<>(topic, "one".getBytes(UTF_8))).get();
        }
    }

    private static long endOffset(BrokerFixture broker, String topic) throws Exception {
        TopicPartition partition = new TopicPartition(topic, 0);
        try (Admin admin = broker.admin()) {
            return listOffset(admin, partition, OffsetSpec.latest());
        }
    }
}
