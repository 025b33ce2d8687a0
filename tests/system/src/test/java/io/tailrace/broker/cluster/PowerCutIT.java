// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static io.tailrace.broker.StockClients.committed;
import static io.tailrace.broker.StockClients.createTopics;
import static io.tailrace.broker.StockClients.listOffset;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.support.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three processes are killed, and two return. At last, only one of them runs. */
@Tag("cluster")
@Timeout(600)
@RunsAlone
final class PowerCutIT {
    private static final List<TopicPartition> PARTITIONS = List.of(
            new TopicPartition("one", 0),
            new TopicPartition("one", 1),
            new TopicPartition("one", 2),
            new TopicPartition("two", 0),
            new TopicPartition("two", 1),
            new TopicPartition("two", 2));
    private static final int HTTP_PORT = FreePorts.one();
    private static final Map<TopicPartition, OffsetAndMetadata> COMMITTED =
            Map.of(PARTITIONS.getFirst(), new OffsetAndMetadata(1));

    @Test
    void twoOfThreeNodesServeAllPartitions(@TempDir Path dir) throws Exception {
        try (ClusterProcesses nodes = new ClusterProcesses(dir, 3)) {
            start(nodes, 1, 2, 3);
            LoneLeader leader;
            try (Admin admin = nodes.admin()) {
                nodes.eventually(
                        () -> assertThat(admin.describeCluster().nodes().get()).hasSize(3));
                createTopics(admin, topic("one", 1), topic("two", 2));
                leader = new LoneLeader(nodes, admin, HTTP_PORT);
                writeToAll(nodes);
                nodes.eventually(() ->
                        admin.alterConsumerGroupOffsets("g", COMMITTED).all().get());
                nodes.eventually(() -> assertInSync(admin, 3));
            }

            for (int node = 1; node <= 3; node++) {
                nodes.pause(node); // so that no node outlives another
            }
            for (int node = 1; node <= 3; node++) {
                nodes.kill(node);
            }
            start(nodes, 1, 2);

            try (Admin admin = nodes.admin(1, 2)) {
                nodes.eventually(() -> assertInSync(admin, 2));
                writeToAll(nodes);
                for (TopicPartition partition : PARTITIONS) {
                    nodes.eventually(() -> assertThat(listOffset(admin, partition, OffsetSpec.latest()))
                            .isEqualTo(2));
                }
                assertThat(committed(admin, "g")).isEqualTo(COMMITTED);

                leader.assertReportsEnds(admin);
                nodes.pause(2);
                leader.assertReportsNoEnd();
                leader.assertSendsAdminClientsAway();
            }
        }
    }

    private static void start(ClusterProcesses nodes, int... ids) throws Exception {
        for (int id : ids) {
            nodes.start(id, "offsets.topic.num.partitions", "3", "http.port", id == 1 ? "" + HTTP_PORT : "0");
        }
    }

    private static NewTopic topic(String name, int minInSync) {
        return new NewTopic(name, 3, (short) 3).configs(Map.of("min.insync.replicas", Integer.toString(minInSync)));
    }

    private static void assertInSync(Admin admin, int replicas) throws Exception {
        var names = admin.listTopics(new ListTopicsOptions().listInternal(true))
                .names()
                .get();
        assertThat(names).contains("one", "two", "__consumer_offsets");
        for (var topic : admin.describeTopics(names).allTopicNames().get().values()) {
            assertThat(topic.partitions())
                    .allMatch(it -> it.leader() != null && it.isr().size() == replicas)
                    .allMatch(it -> it.isr().stream().allMatch(node -> node.id() <= replicas));
        }
    }

    private static void writeToAll(ClusterProcesses nodes) throws Exception {
        try (var producer = nodes.clients().stringProducer()) {
            for (TopicPartition to : PARTITIONS) {
                producer.send(new ProducerRecord<>(to.topic(), to.partition(), "k", "v"))
                        .get();
            }
        }
    }
}
