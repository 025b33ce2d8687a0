// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.tiering.Tiers.awaitLocalStart;
import static io.tailrace.broker.tiering.Tiers.configure;
import static io.tailrace.broker.tiering.Tiers.eventually;
import static io.tailrace.broker.tiering.Tiers.numbers;
import static io.tailrace.broker.tiering.Tiers.offset;
import static io.tailrace.broker.tiering.Tiers.read;
import static io.tailrace.broker.tiering.Tiers.topicSettings;
import static io.tailrace.broker.tiering.Tiers.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.backups.Backups;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One node whose segments or objects are removed or changed. Each segment, and so each object, has three records. */
final class TieredDamageIT {
    private static final TopicPartition EVENTS = new TopicPartition("events", 0);

    @TempDir
    private Path dir;

    private BrokerFixture start(String... settings) throws IOException {
        String[] store = {"remote.storage.to", dir.resolve("store").toString()};
        return BrokerFixture.startToRestart(
                dir.resolve("data"),
                new Tiers(dir)
                        .settings(Stream.concat(Stream.of(store), Stream.of(settings))
                                .toArray(String[]::new)));
    }

    @Test
    void missingAndDamagedObjectsAreUploadedAgainBeforeTheirSegmentsGo() throws Exception {
        try (BrokerFixture node = start("remote.storage.secret", "the secret of the tests");
                Admin admin = node.admin()) {
            node.topic("events", 1, topicSettings("local.retention.bytes", "-2"));
            write(node, EVENTS, 0, 58);
            awaitUploaded(admin, 57);
            node.restart();
            Files.delete(object(3));
            flipBit(object(54), 1_500);
            Files.delete(object(51)); // its index lists the other members of a group

            configure(admin, EVENTS, "local.retention.bytes", "1");

            awaitLocalStart(admin, EVENTS, 57);
            assertThat(objects()).hasSize(19);
            assertThat(read(node, EVENTS)).isEqualTo(numbers(0, 58));
            assertThat(Backups.command(node, "tiering", "status")).endsWith("exit 0");
        }
    }

    @Test
    void theLastReplicaReportsRemovedSegmentsAndKeepsTheObjects() throws Exception {
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            node.topic("events", 1, topicSettings("local.retention.bytes", "-2"));
            write(node, EVENTS, 0, 7);
            awaitUploaded(admin, 6);
            configure(admin, EVENTS, "remote.log.copy.disable", "true");
            write(node, EVENTS, 7, 16);
        }
        for (int base : List.of(0, 3, 6)) {
            Files.delete(segment(base));
        }
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            assertThat(offset(admin, EVENTS, OffsetSpec.earliest())).isZero();
            eventually(() -> assertThat(Backups.command(node, "tiering", "status"))
                    .contains("events-0: offsets 6 to 8 are neither in the remote store nor in the leader's log")
                    .endsWith("exit 1"));
            assertThat(objects()).hasSize(2);

            admin.deleteRecords(Map.of(EVENTS, RecordsToDelete.beforeOffset(9)))
                    .all()
                    .get();
            eventually(
                    () -> assertThat(Backups.command(node, "tiering", "status")).endsWith("exit 0"));
            assertThat(read(node, EVENTS)).isEqualTo(numbers(9, 16));
        }
    }

    /** The CRC of a batch does not cover its leader epoch. */
    @Test
    void aBatchWithAChangedEpochIsNotUploaded() throws Exception {
        try (BrokerFixture node = start();
                Admin admin = node.admin()) {
            node.topic("events", 1, topicSettings("local.retention.bytes", "-2", "remote.log.copy.disable", "true"));
            write(node, EVENTS, 0, 5);
            flipBit(segment(0), (int) Files.size(segment(0)) / 3 * 2 + 15);

            configure(admin, EVENTS, "remote.log.copy.disable", "false");

            eventually(() -> assertThat(Backups.command(node, "tiering", "status"))
                    .containsPattern("the local log is corrupt|events +[1-9]"));
            assertThat(objects()).isEmpty();
            node.restart();
            eventually(
                    () -> assertThat(offset(admin, EVENTS, OffsetSpec.latest())).isEqualTo(5));
        }
    }

    private static void awaitUploaded(Admin admin, long endOffset) {
        eventually(() ->
                assertThat(offset(admin, EVENTS, OffsetSpec.latestTiered())).isEqualTo(endOffset - 1));
    }

    private Path segment(long baseOffset) {
        return dir.resolve("data/events-0/%020d.log".formatted(baseOffset));
    }

    private List<Path> objects() throws IOException {
        try (Stream<Path> files = Files.walk(dir.resolve("store"))) {
            return files.filter(it -> it.getFileName().toString().matches("\\d{20}-[^.]*"))
                    .toList();
        }
    }

    private Path object(long endOffset) throws IOException {
        return objects().stream()
                .filter(it -> it.getFileName().toString().startsWith("%020d".formatted(endOffset)))
                .findFirst()
                .orElseThrow();
    }

    private static void flipBit(Path file, int position) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[position] ^= 1;
        Files.write(file, bytes);
    }
}
