// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.node.NodeSetup.Layout;
import io.tailrace.broker.node.Slip.Copies;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** No mistake with the storage or identity of a single node costs a record, a user or an offset. */
@Timeout(600)
final class SlipsIT {

    @TempDir
    Path root;

    private NodeSetup site;
    private Ledger ledger;
    private Copies copies;

    static List<Layout> layouts() {
        return List.of(Layout.ONE_DISK, Layout.TWO_DISKS, Layout.THREE_DISKS);
    }

    private NodeSetup site(String name, Layout layout, int nodeId, String clusterId) {
        return new NodeSetup(
                root.resolve(name),
                layout,
                Map.of(
                        "node.id",
                        "" + nodeId,
                        "cluster.id",
                        clusterId,
                        "offsets.topic.num.partitions",
                        "1",
                        "listeners",
                        "PLAINTEXT://127.0.0.1:" + FreePorts.one()));
    }

    private static BrokerFixture start(NodeSetup site) {
        return BrokerFixture.start(site.dir("a"), site.settings());
    }

    private static Path dataOf(NodeSetup other) {
        start(other).close();
        return other.dir("");
    }

    private void prepare(Layout layout) throws Exception {
        site = site("node", layout, 1, "ours");
        try (BrokerFixture node = start(site)) {
            ledger = new Ledger(node.address(), 1);
            ledger.write();
        }
        Path lastWeek = site.snapshot("last week");
        writeAndCheck();
        copies = new Copies(lastWeek, lastWeek, lastWeek);
    }

    private void writeAndCheck() throws Exception {
        BrokerFixture node = start(site);
        try (node) {
            ledger.write();
            ledger.assertComplete();
        }
    }

    private void assertRefused(String refusal) throws IOException {
        new Slip(refusal, refusal, (any, unused) -> {}).assertRefused(site, copies);
    }

    @ParameterizedTest
    @MethodSource("layouts")
    void aNodeServesAllItsDataOrRefusesToStart(Layout layout) throws Exception {
        prepare(layout);
        copies = new Copies(
                copies.lastWeek(),
                dataOf(site("other node", layout, 2, "ours")),
                dataOf(site("other cluster", layout, 1, "theirs")));
        for (Slip slip : Slip.ofStorage(layout)) {
            if (slip.isRefused()) {
                slip.assertRefused(site, copies);
            } else {
                slip.mistake().make(site, copies);
                assertThatCode(() -> {
                            BrokerFixture node = start(site);
                            try (node) {
                                ledger.assertComplete();
                            }
                            site.undo();
                            writeAndCheck();
                        })
                        .as(slip.name())
                        .doesNotThrowAnyException();
            }
        }
        writeAndCheck();
    }

    @Test
    void aNodeThatMayBeginNoClusterWaitsForItsOnlyDisk() throws Exception {
        prepare(Layout.ONE_DISK);
        site.set("cluster.begin.nodes", "-1");
        writeAndCheck();
        site.unmount("a");
        assertRefused("Is the disk mounted");
    }

    @Test
    void theDirectoriesOfTheLastReleaseMayChangePlaces() throws Exception {
        prepare(Layout.TWO_DISKS);
        for (String dir : List.of("a", "b", "a/__cluster_metadata")) {
            Files.delete(site.dir(dir).resolve("node.stamp"));
        }
        site.set("log.dirs", site.paths("b,a"));
        writeAndCheck();
        writeAndCheck();
    }

    @Test
    void aMetadataLogThatWasCopiedToItsNewPlaceWinsOverTheOldOne() throws Exception {
        prepare(Layout.ONE_DISK);
        NodeSetup.copy(site.dir("a/__cluster_metadata"), site.dir("m/__cluster_metadata"));
        site.set("metadata.log.dir", site.paths("m"));
        writeAndCheck();
        site.undo();
        writeAndCheck();
    }

    @Test
    void aDirectoryWithoutPartitionsMayVanish() throws Exception {
        prepare(Layout.ONE_DISK);
        site.set("log.dirs", site.paths("a,b"));
        start(site).close();
        NodeSetup.delete(site.dir("b"));
        site.undo();
        writeAndCheck();
    }

    @Test
    void aNodeDoesNotChooseBetweenTwoLogsOfAPartition() throws Exception {
        prepare(Layout.TWO_DISKS);
        boolean isInA = Files.exists(site.dir("a/ledger-0"));
        NodeSetup.copy(site.dir(isInA ? "a/ledger-0" : "b/ledger-0"), site.dir(isInA ? "b/ledger-0" : "a/ledger-0"));
        assertRefused("one partition has two logs");
    }

    @Test
    void anOperatorCanAcceptAnOlderCopy() throws Exception {
        prepare(Layout.THREE_DISKS);
        site.replace("b", copies.lastWeek());
        Path confirmation = Files.createFile(site.dir("b/use-older-copy"));
        start(site).close();
        assertThat(confirmation).doesNotExist();
        start(site).close();
    }

    @Test
    void aNewMetadataLogDeletesNoLogOfTheLostOne() throws Exception {
        prepare(Layout.THREE_DISKS);
        site.unmount("m");
        Files.createFile(site.dir("m/begin-empty"));
        try (BrokerFixture node = start(site);
                Admin admin = node.admin()) {
            assertThat(admin.listTopics().names().get()).isEmpty();
            new Ledger(node.address(), 1).write();
        }
        try (Stream<Path> files = Files.walk(site.dir(""))) {
            assertThat(files.filter(it -> it.getFileName().toString().matches("ledger-\\d\\..*-stray")))
                    .hasSize(6);
        }
    }
}
