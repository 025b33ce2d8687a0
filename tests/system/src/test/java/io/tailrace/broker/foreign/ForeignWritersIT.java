// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.foreign;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.records.TroubledTopics;
import io.tailrace.support.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sarama, franz-go and librdkafka, each idempotent and with acks=all, 1 and 0, write on while their topics are deleted and made again, get partitions,
 * and their node is started again; and while leaders move, as one of three nodes after the other stops.
 */
@Tag("foreign-clients")
@Timeout(900)
final class ForeignWritersIT {

    private static final String[] SETTINGS = {"auto.create.topics.enable", "false"};

    @TempDir
    static Path dir;

    @BeforeAll
    static void install() throws Exception {
        ForeignTools.require(dir, "go", "version");
        ForeignTools.buildGo(dir);
        ForeignTools.installLibrdkafka(dir);
    }

    @Test
    void producersWriteOnWhateverBefallsTheirTopics() throws Exception {
        String[] settings = {
            "listeners", "PLAINTEXT://127.0.0.1:" + FreePorts.one(), "auto.create.topics.enable", "false"
        };
        Path data = dir.resolve("data");
        BrokerFixture broker = BrokerFixture.start(data, settings);
        try (TroubledTopics topics = new TroubledTopics(broker.address(), 1)) {
            write(topics, broker.address(), "one-", Set.of("idempotent", "all", "1"));
            topics.awaitProgress(1);
            topics.makeAnew();
            topics.awaitProgress(1);
            topics.addPartitions();
            broker.close();
            broker = BrokerFixture.start(data, settings);
            topics.awaitProgress(3);
            topics.judge();
        } finally {
            broker.close();
        }
    }

    @Test
    void producersFollowTheirLeaders() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir.resolve("cluster"), 3)) {
            for (int node = 1; node <= 3; node++) {
                cluster.start(node, SETTINGS);
            }
            cluster.eventually(() -> {
                try (Admin admin = cluster.admin()) {
                    assertThat(admin.describeCluster().nodes().get(30, TimeUnit.SECONDS))
                            .hasSize(3);
                }
            });
            try (TroubledTopics topics = new TroubledTopics(cluster.bootstrap(), 3)) {
                // With acks=1 the leader alone has the last records, and they go with its leadership.
                write(topics, cluster.bootstrap(), "three-", Set.of("idempotent", "all"));
                topics.awaitProgress(1);
                for (int node = 1; node <= 3; node++) {
                    cluster.stop(node);
                    topics.awaitProgress(1);
                    cluster.start(node, SETTINGS);
                    awaitAllInSync(cluster, topics);
                }
                topics.judge();
            }
        }
    }

    /** @param promised the acks with which all that is acknowledged must be there in the end */
    private static void write(TroubledTopics topics, String address, String prefix, Set<String> promised)
            throws Exception {
        for (String acks : List.of("idempotent", "all", "1", "0")) {
            for (String client : List.of("sarama", "franz", "librdkafka")) {
                String topic = prefix + client + "-" + acks;
                topics.create(topic);
                topics.add(
                        new ProcessWriter(dir, topic, promised.contains(acks), command(client, address, topic, acks)));
            }
        }
    }

    private static void awaitAllInSync(ClusterProcesses cluster, TroubledTopics topics) {
        cluster.eventually(() -> {
            for (TopicDescription topic : topics.describe()) {
                assertThat(topic.partitions())
                        .allSatisfy(partition -> assertThat(partition.isr()).hasSize(3));
            }
        });
    }

    private static List<String> command(String client, String address, String topic, String acks) {
        return client.equals("librdkafka")
                ? List.of(
                        ForeignTools.PYTHON.toString(),
                        ForeignTools.KAFKAJS.resolve("librdkafka_writer.py").toString(),
                        address,
                        topic,
                        acks)
                : List.of(ForeignTools.GO.resolve(client + "-writer.bin").toString(), address, topic, acks);
    }
}
