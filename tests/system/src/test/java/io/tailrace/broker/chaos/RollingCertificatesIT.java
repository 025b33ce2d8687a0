// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.broker.access.NodeIdentities;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes turn on encryption between each other and then change their certificates, one after the other. A stock producer and
 * consumer must not notice. {@code bin/chaos certificates}; a dozen restarts take minutes.
 */
@EnabledIfSystemProperty(named = "tailrace.chaos.certificates", matches = "true")
@Tag("cluster")
@RunsAlone
class RollingCertificatesIT {

    private static final int NODES = 3;
    private static final int PARTITIONS = 30;
    private static final int PER_SECOND = Integer.getInteger("tailrace.chaos.rate", 200);
    private static final String TOPIC = "rolling";

    @TempDir
    Path dir;

    @Test
    void clientsDoNotHearOfEncryptionNorOfNewCertificates() throws Exception {
        NodeIdentities identities = NodeIdentities.make(dir);
        try (ClusterProcesses cluster = new ClusterProcesses(dir, NODES);
                Admin admin = cluster.admin()) {
            for (int node = 1; node <= NODES; node++) {
                cluster.start(node, "cluster.tls", "off");
            }
            // An attempt that was given up may have been carried out.
            cluster.eventually(() -> {
                if (!admin.listTopics().names().get(30, TimeUnit.SECONDS).contains(TOPIC)) {
                    admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) NODES)))
                            .all()
                            .get(30, TimeUnit.SECONDS);
                }
            });
            awaitWhole(cluster, admin);
            List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                    .mapToObj(index -> new TopicPartition(TOPIC, index))
                    .toList();
            try (RollingLoad load = new RollingLoad(cluster.bootstrap(), partitions, PER_SECOND)) {
                roll("from plain to TLS", List.of(), cluster, admin, load);
                roll("TLS only, trusting both certificates", identities.trusting(), cluster, admin, load);
                roll("showing the old certificate", identities.showing(identities.old()), cluster, admin, load);
                roll("showing the new certificate", identities.showing(identities.fresh()), cluster, admin, load);
                load.finish();
                System.out.println("certificates: " + load.acknowledgements()
                        + " records acknowledged and read, no failed request");
            }
        }
    }

    private static void roll(
            String what, List<String> settings, ClusterProcesses cluster, Admin admin, RollingLoad load)
            throws Exception {
        long unused = load.longestGapMs();
        for (int node = 1; node <= NODES; node++) {
            cluster.stop(node);
            cluster.start(node, settings.toArray(String[]::new));
            awaitWhole(cluster, admin);
            long before = load.acknowledgements();
            cluster.eventually(() -> assertThat(load.acknowledgements()).isGreaterThan(before + PER_SECOND));
            assertThat(load.errors()).as("%s, node %s", what, node).isEmpty();
        }
        System.out.printf(
                "%s: %d records so far, longest time without an acknowledgement %d ms%n",
                what, load.acknowledgements(), load.longestGapMs());
    }

    private static void awaitWhole(ClusterProcesses cluster, Admin admin) {
        cluster.eventually(() -> assertThat(admin.describeTopics(List.of(TOPIC))
                        .topicNameValues()
                        .get(TOPIC)
                        .get(30, TimeUnit.SECONDS)
                        .partitions())
                .hasSize(PARTITIONS)
                .allSatisfy(it -> assertThat(it.isr()).hasSize(NODES)));
    }
}
