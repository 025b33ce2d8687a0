// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static io.tailrace.broker.StockClients.createTopics;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.node.NodeSetup.Layout;
import io.tailrace.broker.node.Slip.Copies;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * No mistake on one or all of three nodes costs a record, a user or an offset. The rows that a node refuses always run. Of those
 * that start processes, {@code -Dtailrace.slips=PATTERN} chooses the ones to run, and {@code -Dtailrace.full=true} all.
 */
@Timeout(900)
@Tag("cluster")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ClusterSlipsIT {

    private static final String CHOSEN = System.getProperty(
            "tailrace.slips", TestOptions.isFull() ? ".*" : "one: (all from last week|metadata log lost)");
    private static final Layout LAYOUT = Layout.THREE_DISKS;
    private static final String LIST = "controller.quorum.bootstrap.servers";
    private static final String NO_SECRET = "cluster.listener is set, so cluster.secret";
    private static final int[] ALL = {1, 2, 3};

    private final List<NodeSetup> sites = new ArrayList<>();
    private final List<Copies> copies = new ArrayList<>();
    private ClusterProcesses cluster;
    private Ledger ledger;
    private Path root;

    @BeforeAll
    void prepare(@TempDir Path dir) throws Exception {
        root = dir;
        cluster = new ClusterProcesses(root, 3);
        for (int node : ALL) {
            Map<String, String> config = cluster.config(node);
            config.putAll(Map.of("min.insync.replicas", "2", "offsets.topic.num.partitions", "1"));
            sites.add(new NodeSetup(root.resolve("node" + node), LAYOUT, config));
        }
        start(ALL);
        ledger = new Ledger(cluster.bootstrap(), 3);
        writeAndCheck();
        stop(ALL);
        List<Path> lastWeek = new ArrayList<>();
        for (NodeSetup site : sites) {
            lastWeek.add(site.snapshot("last week"));
        }
        for (int node : ALL) {
            NodeSetup foreign = new NodeSetup(root.resolve("foreign" + node), LAYOUT, Map.of("node.id", "" + node));
            BrokerFixture.start(foreign.dir("a"), foreign.settings()).close();
            copies.add(new Copies(lastWeek.get(node - 1), lastWeek.get(node % 3), foreign.dir("")));
        }
        start(ALL);
        writeAndCheck();
    }

    @AfterAll
    void close() {
        cluster.close();
    }

    private void start(int... nodes) throws IOException {
        for (int node : nodes) {
            cluster.start(node, sites.get(node - 1).settings());
        }
    }

    private void stop(int... nodes) {
        cluster.stopTogether(nodes).join();
    }

    private void writeAndCheck() throws Exception {
        awaitInSync();
        ledger.write();
        ledger.assertComplete();
    }

    /** Waits until each node serves, three voters have the end of the metadata log, and all replicas are in sync. */
    private void awaitInSync() {
        for (int node : ALL) {
            try (Admin admin = cluster.admin(node)) {
                cluster.eventually(() -> {
                    assertThat(admin.describeCluster().nodes().get()).hasSize(3);
                    QuorumInfo quorum =
                            admin.describeMetadataQuorum().quorumInfo().get();
                    assertThat(quorum.voters()).hasSize(3).allMatch(it -> it.logEndOffset() == quorum.highWatermark());
                    assertThat(ClusterProcesses.describe(admin, "ledger").partitions())
                            .allMatch(it -> it.isr().size() == 3);
                });
            }
        }
    }

    @Test
    void eachNodeRefusesTheMistakesThatWouldCostData() throws Exception {
        List<Slip> slips = new ArrayList<>(Slip.ofStorage(LAYOUT));
        slips.add(new Slip("the cluster's keys removed", "voters are the nodes .1, 2, 3.", (site, unused) -> {
            site.set("cluster.listener", "");
            site.set(LIST, "");
        }));
        stop(ALL);
        for (int node : ALL) {
            for (Slip slip : slips.stream().filter(Slip::isRefused).toList()) {
                slip.assertRefused(sites.get(node - 1), copies.get(node - 1));
            }
        }
        start(ALL);
        writeAndCheck();
    }

    /** Each row has a name, the nodes with the mistake, the mistake, and a line that they log instead of serving. */
    static Stream<Arguments> starting() {
        List<Arguments> rows = new ArrayList<>();
        for (Slip slip : Slip.ofStorage(LAYOUT)) {
            if (!slip.isRefused()) {
                add(rows, slip.name(), slip.mistake(), "", "");
            }
        }
        add(
                rows,
                "cluster.secret changed",
                (site, unused) -> site.set("cluster.secret", "another secret of a test"),
                "waits",
                "");
        add(rows, "cluster.secret removed", (site, unused) -> site.set("cluster.secret", ""), NO_SECRET, NO_SECRET);
        add(
                rows,
                "cluster.listener changed",
                (site, unused) -> site.set("cluster.listener", "127.0.0.1:" + FreePorts.inARow(3)),
                "",
                "waits");
        add(
                rows,
                "the list of nodes wrong",
                (site, unused) -> site.set(LIST, "127.0.0.1:" + FreePorts.one()),
                "",
                null);
        // On all three nodes, these are a restore from snapshots, a first start, and another cluster.
        add(rows, "all from last week", (site, copies) -> Slip.replaceAll(site, copies.lastWeek()), "", null);
        add(rows, "none mounted", (site, unused) -> Slip.unmountAll(site), "", null);
        add(
                rows,
                "all from another cluster",
                (site, copies) -> Slip.replaceAll(site, copies.otherCluster()),
                "meets another cluster",
                null);
        add(rows, "metadata log lost", ClusterSlipsIT::loseMetadata, "", null);
        return rows.stream().filter(row -> String.valueOf(row.get()[0]).matches(CHOSEN));
    }

    private static void add(
            List<Arguments> rows, String name, Slip.Mistake mistake, String onOne, @Nullable String onAll) {
        rows.add(Arguments.of("one: " + name, new int[] {3}, mistake, onOne));
        if (onAll != null) {
            rows.add(Arguments.of("all: " + name, ALL, mistake, onAll));
        }
    }

    private static void loseMetadata(NodeSetup site, Copies unused) throws IOException {
        NodeSetup.delete(site.dir("m"));
        Files.createFile(Files.createDirectories(site.dir("m")).resolve("begin-empty"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("starting")
    void nodesServeAllDataOrSayWhyNot(String name, int[] nodes, Slip.Mistake mistake, String line) throws Exception {
        stop(nodes);
        for (int node : nodes) {
            mistake.make(sites.get(node - 1), copies.get(node - 1));
        }
        if (!line.isEmpty()) {
            cluster.expectError(line);
        }
        long printed = cluster.printed(3).size();
        start(nodes);
        try {
            if (line.isEmpty()) {
                assertThatCode(this::awaitInSync).as(name).doesNotThrowAnyException();
                ledger.assertComplete();
            } else {
                cluster.eventually(() ->
                        assertThat(cluster.printed(3).stream().skip(printed)).anyMatch(it -> it.contains(line)));
                if (line.equals(NO_SECRET)) {
                    IntStream.of(nodes).forEach(cluster::awaitExit);
                }
            }
        } finally {
            stop(nodes);
            for (int node : nodes) {
                sites.get(node - 1).undo();
            }
            start(nodes);
        }
        writeAndCheck();
    }

    @Test
    void aSecondProcessWithTheIdOfARunningNodeIsRefused() throws Exception {
        List<Uuid> voters = voterDirectories();
        try (ClusterProcesses twins = new ClusterProcesses(root.resolve("twins"), 2)) {
            Map<String, String> copied =
                    Map.of("node.id", "3", LIST, cluster.config(3).get(LIST));
            for (int twin : List.of(1, 2)) {
                NodeSetup site = new NodeSetup(root.resolve("twin" + twin), LAYOUT, copied);
                if (twin == 2) {
                    NodeSetup.copy(copies.get(2).lastWeek(), site.dir(""));
                }
                twins.launch(twin, site.settings());
                twins.awaitExit(twin);
                assertThat(twins.printed(twin))
                        .anyMatch(it ->
                                it.contains("another process runs as node 3 at 127.0.0.1:" + cluster.clusterPort(3)));
            }
        }
        assertThat(voterDirectories()).isEqualTo(voters);
        writeAndCheck();
    }

    @Test
    void aNodeDeletesTheLogOfATopicThatWasCreatedAgainWhileItWasDown() throws Exception {
        NodeSetup site = sites.get(2);
        try (Admin admin = cluster.admin(1, 2)) {
            createTopics(admin, new NewTopic("again", 1, (short) 3));
            cluster.eventually(() -> assertThat(logsOf("again", site)).containsExactly("again-0"));
            stop(3);
            admin.deleteTopics(List.of("again")).all().get();
            createTopics(admin, new NewTopic("again", Map.of(0, List.of(1, 2, 3))));
            start(3);
            awaitInSync();
            cluster.eventually(() -> {
                assertThat(ClusterProcesses.describe(admin, "again")
                                .partitions()
                                .getFirst()
                                .isr())
                        .hasSize(3);
                assertThat(logsOf("again", site)).contains("again-0").noneMatch(it -> it.endsWith("-stray"));
            });
        }
    }

    private static List<String> logsOf(String topic, NodeSetup site) throws IOException {
        try (Stream<Path> files = Files.walk(site.dir(""), 2)) {
            return files.map(it -> it.getFileName().toString())
                    .filter(it -> it.startsWith(topic))
                    .toList();
        }
    }

    private List<Uuid> voterDirectories() throws Exception {
        try (Admin admin = cluster.admin()) {
            return admin.describeMetadataQuorum().quorumInfo().get().voters().stream()
                    .map(QuorumInfo.ReplicaState::replicaDirectoryId)
                    .toList();
        }
    }
}
