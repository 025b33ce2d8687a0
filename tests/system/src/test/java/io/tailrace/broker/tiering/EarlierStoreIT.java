// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tiering;

import static io.tailrace.broker.tiering.Stores.tiering;
import static io.tailrace.broker.tiering.Tiers.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.backups.Backups;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * This release opens the data of d730b78b: a node's directory with its remote store, and its backup. The first of two
 * partitions has 40 transactions of two records, and every third is aborted. The key of a record is its offset. The
 * offsets below 4 are deleted, and those below 117 are only in the store.
 */
final class EarlierStoreIT {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final String SECRET = "the secret of the sample";
    private static final String[] COMMITTED = {"isolation.level", "read_committed"};
    private static final int TIERED_END = 117;
    private static final int END = 120;

    @TempDir
    private Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"plain", "encrypted"})
    void aStoreOpensWholeGainsItsDescriptionAndCanBeAttached(String kind) throws Exception {
        unpack("store-1-" + kind + ".zip");
        Map<String, String> settings =
                Tiers.map("remote.storage.to", dir.resolve("store").toString());
        if (kind.equals("encrypted")) {
            settings.put("remote.storage.secret", SECRET);
        }
        List<Path> objects = Stores.files(dir.resolve("store"));
        assertThat(Stores.listOffline(settings)).contains("has objects but no description", "exit 1");

        try (BrokerFixture node = BrokerFixture.start(dir.resolve("data"), Stores.pairs(settings))) {
            assertThat(read(node, ORDERS)).isEqualTo(records(END, false));
            assertThat(read(node, ORDERS, COMMITTED)).isEqualTo(records(END, true));
            Stores.awaitDescribed(node, ORDERS, TIERED_END);
            assertThat(Stores.status(node)).endsWith("exit 0");
        }
        assertThat(Stores.files(dir.resolve("store"))).containsAll(objects);

        try (BrokerFixture node = BrokerFixture.start(dir.resolve("new"), Stores.pairs(settings))) {
            assertThat(tiering(node, "attach", "orders")).contains("2 partitions, 113 offsets", "exit 0");
            assertThat(read(node, ORDERS)).isEqualTo(records(TIERED_END, false));
            assertThat(read(node, ORDERS, COMMITTED)).isEqualTo(records(TIERED_END, true));
        }
    }

    @Test
    void aBackupIsRestoredWhole() throws Exception {
        unpack("backup-1-tiered.zip");

        assertThat(new Backups(dir.resolve("backup")).restore(dir.resolve("new"), "-o", "backup.secret=" + SECRET))
                .contains("Restored node 1")
                .doesNotContain("failed");

        try (BrokerFixture node = BrokerFixture.start(dir.resolve("new"))) {
            assertThat(read(node, ORDERS)).isEqualTo(records(END, false));
            assertThat(read(node, ORDERS, COMMITTED)).isEqualTo(records(END, true));
        }
    }

    private static List<Integer> records(int end, boolean onlyCommitted) {
        return IntStream.range(4, end)
                .filter(offset -> offset % 3 != 2 && !(onlyCommitted && offset / 3 % 3 == 2))
                .boxed()
                .toList();
    }

    private void unpack(String sample) throws IOException {
        try (InputStream in = getClass().getResourceAsStream("/earlier-data/" + sample);
                ZipInputStream zip = new ZipInputStream(in)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                Path file = dir.resolve(entry.getName());
                Files.createDirectories(file.getParent());
                Files.copy(zip, file);
            }
        }
    }
}
