// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.backups;

import static io.tailrace.broker.StockClients.committed;
import static io.tailrace.broker.backups.Backups.command;
import static io.tailrace.broker.backups.Backups.records;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * This release restores and continues a backup that 66cc1406 wrote. The sample has two points or more, a committed, an aborted and an open
 * transaction, a group, a user, and a deleted topic.
 */
@Tag("smoke")
@Tag("slow")
final class EarlierBackupIT {

    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    @TempDir
    Path dir;

    private Backups backups;

    @BeforeEach
    void unpack() throws IOException {
        backups = new Backups(dir.resolve("backup"));
        try (InputStream in = getClass().getResourceAsStream("/earlier-data/backup-1.zip");
                ZipInputStream zip = new ZipInputStream(in)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = backups.place().resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }

    @Test
    void restoresTheClusterAndADeletedTopic() throws Exception {
        String folder;
        try (var folders = Files.list(backups.place())) {
            folder = folders.findFirst().orElseThrow().getFileName().toString();
        }
        assertThat(backups.restore(dir.resolve("new"), "--list"))
                .contains("deleted topic mistake")
                .doesNotContain("damaged");
        assertThat(backups.restore(dir.resolve("new")))
                .contains("Restored node 1", "and 1 markers")
                .doesNotContain("Warning");

        // The sample ages, and the offset of its group must not expire.
        String[] settings = backups.settings("offsets.retention.minutes", Integer.toString(Integer.MAX_VALUE));
        try (BrokerFixture node = BrokerFixture.start(dir.resolve("new"), settings);
                Admin admin = node.admin()) {
            assertThat(records(node, ORDERS))
                    .isEqualTo(IntStream.range(0, 20)
                            .mapToObj(i -> i + ":k" + i + "=v" + i)
                            .toList());
            assertThat(records(node, new TopicPartition("payments", 0))).containsExactly("0:p=committed");
            assertThat(committed(admin, "billing").get(ORDERS))
                    .extracting(OffsetAndMetadata::offset)
                    .isEqualTo(7L);
            assertThat(admin.describeUserScramCredentials().users().get()).containsExactly("alice");
            assertThat(command(node, "restore", "topic", "mistake", "--backup", folder))
                    .contains("Restored mistake");
            assertThat(records(node, new TopicPartition("mistake", 0))).containsExactly("0:m=deleted");

            // As after an upgrade, the cluster now has a folder with points of runs that it has not registered.
            var continueIt = new AlterConfigOp(
                    new ConfigEntry("backup.id", folder.substring(0, folder.indexOf('-'))), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.BROKER, ""), List.of(continueIt)))
                    .all()
                    .get();
            Backups.awaitStatus(node, "Backup " + folder);
            assertThat(command(node, "backup", "verify"))
                    .contains("Backup " + folder, "Verified: ")
                    .doesNotContain("damaged", "a copy of this cluster");
        }
    }
}
