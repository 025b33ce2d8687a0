// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.net.RawClient;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Both of two nodes vote, so the stop of one leaves the other without a controller. */
@Tag("cluster")
class TwoNodesIT {

    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
    private static final List<String> TOPICS = List.of(PARTITION.topic(), "__consumer_offsets");

    private final Set<String> consumed = new HashSet<>();

    @Test
    void aGroupKeepsReadingAfterOneNodeHasStopped(@TempDir Path dir) throws Exception {
        try (ClusterProcesses nodes = new ClusterProcesses(dir, 2);
                Admin admin = nodes.admin(1);
                KafkaProducer<String, String> producer = nodes.clients().stringProducer("enable.idempotence", "false");
                KafkaConsumer<String, String> member = nodes.clients()
                        .stringConsumer(
                                "group.id", "g", "auto.offset.reset", "earliest", "enable.auto.commit", "false")) {
            int httpPort = FreePorts.one();
            nodes.start(1, "offsets.topic.num.partitions", "1", "http.port", Integer.toString(httpPort));
            nodes.start(2, "offsets.topic.num.partitions", "1");
            nodes.eventually(() -> {
                assertThat(admin.describeCluster().nodes().get()).hasSize(2);
                assertThat(admin.describeMetadataQuorum().quorumInfo().get().voters())
                        .hasSize(2);
            });
            StockClients.createTopics(admin, new NewTopic(PARTITION.topic(), Map.of(0, List.of(2, 1))));
            member.subscribe(List.of(PARTITION.topic()));
            pass("before", producer, member, nodes);
            member.commitSync();
            nodes.eventually(() -> assertThat(TOPICS)
                    .allMatch(topic -> ClusterProcesses.describe(admin, topic)
                                    .partitions()
                                    .getFirst()
                                    .isr()
                                    .size()
                            == 2));

            nodes.stop(2);
            nodes.eventually(() -> assertThat(
                            Http.get("http://127.0.0.1:" + httpPort + "/readyz").body())
                    .contains("lease"));

            long end = pass("after", producer, member, nodes) + 1;
            assertThat(member.endOffsets(List.of(PARTITION))).containsEntry(PARTITION, end);
            assertThat(StockClients.committed(admin, "g")).containsKey(PARTITION);
            assertThat(heartbeat(nodes, member.groupMetadata())).isEqualTo(Errors.NONE);
        }
    }

    /** Writes a record, waits until the member has read it, and returns its offset. */
    private long pass(
            String value,
            KafkaProducer<String, String> producer,
            KafkaConsumer<String, String> member,
            ClusterProcesses nodes)
            throws Exception {
        long offset = producer.send(new ProducerRecord<>(PARTITION.topic(), value))
                .get()
                .offset();
        nodes.eventually(() -> {
            member.poll(Duration.ofMillis(200)).forEach(it -> consumed.add(it.value()));
            assertThat(consumed).contains(value);
        });
        return offset;
    }

    private static Errors heartbeat(ClusterProcesses nodes, ConsumerGroupMetadata member) throws IOException {
        try (RawClient client =
                new RawClient(URI.create("//" + nodes.address(1)).getPort())) {
            client.send(
                    ApiKeys.HEARTBEAT,
                    4,
                    1,
                    new HeartbeatRequestData()
                            .setGroupId(member.groupId())
                            .setMemberId(member.memberId())
                            .setGenerationId(member.generationId()));
            return Errors.forCode(client.receive(ApiKeys.HEARTBEAT, 4, 1, new HeartbeatResponseData())
                    .errorCode());
        }
    }
}
