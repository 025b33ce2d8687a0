// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.StockClients;
import io.tailrace.cluster.metadata.StreamTopics;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A stopped cluster may skip releases, although its metadata still names the old nodes and their features. Three nodes of
 * commit cd67b731, which is just after 0.5.0, wrote the sample and were stopped together.
 */
@Tag("cluster")
@Timeout(300)
final class EarlierClusterIT {

    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 3;
    private static final int RECORDS = 20;

    /** The sample's committed offsets must not expire as it ages. */
    private static final String[] SETTINGS = {"offsets.retention.minutes", "52560000"};

    @Test
    void startsWhole(@TempDir Path dir) throws Exception {
        EarlierDataIT.unpack("cluster-0.5-stopped", dir);
        try (ClusterProcesses cluster = ClusterProcesses.serving(dir, 3, SETTINGS);
                Admin admin = cluster.admin();
                var producer = cluster.clients().stringProducer();
                var consumer = cluster.clients().stringConsumer("auto.offset.reset", "earliest")) {
            cluster.eventually(
                    () -> assertThat(ClusterProcesses.describe(admin, TOPIC).partitions())
                            .hasSize(PARTITIONS)
                            .allMatch(it -> it.isr().size() == 3));
            var committed = admin.listConsumerGroupOffsets("billing")
                    .partitionsToOffsetAndMetadata()
                    .get();

            for (int index = 0; index < PARTITIONS; index++) {
                TopicPartition partition = new TopicPartition(TOPIC, index);
                assertThat(committed.get(partition).offset()).isEqualTo(7);
                producer.send(new ProducerRecord<>(TOPIC, index, null, partition + " " + RECORDS))
                        .get();
                consumer.assign(List.of(partition));
                List<String> values = new ArrayList<>();
                while (values.size() <= RECORDS) {
                    consumer.poll(Duration.ofSeconds(1)).forEach(it -> values.add(it.value()));
                }
                assertThat(values)
                        .containsExactlyElementsOf(IntStream.rangeClosed(0, RECORDS)
                                .mapToObj(it -> partition + " " + it)
                                .toList());
            }
            assertThat(admin.describeUserScramCredentials().all().get()).containsOnlyKeys("alice");
            assertThat(admin.describeMetadataQuorum().quorumInfo().get().voters())
                    .hasSize(3);
            StockClients.createTopics(
                    admin, new NewTopic("new", 1, (short) 3).configs(Map.of(StreamTopics.KEY, "true")));
        }
    }
}
