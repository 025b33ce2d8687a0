// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.BrokerFixture;
import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.net.RawClient;
import io.tailrace.support.Command;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * The nodes get {@code shared.listeners} one after another. With {@code -Dtailrace.earlier=JAR}, they run that release
 * until then.
 */
@Tag("cluster")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs several loopback addresses")
@Timeout(900)
final class SharedAddressUpgradeIT extends StockClients {

    private static final String EARLIER = TestOptions.earlier();

    private final int port = FreePorts.inARow(4);
    private ClusterProcesses cluster;
    private int rounds;

    @Override
    public String address() {
        return "127.0.0.11:" + port;
    }

    @Test
    void theSharedAddressIsAdvertisedOnlyWhileAllNodesRelay(@TempDir Path dir) throws Exception {
        List<String> direct = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> "127.0.0.1" + id + ":" + port)
                .toList();
        List<String> shared = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> "127.0.0.11:" + (port + id))
                .toList();
        try (ClusterProcesses nodes = new ClusterProcesses(dir, 3)) {
            cluster = nodes;
            for (int id = 1; id <= 3; id++) {
                start(id, false);
            }
            awaitAddresses(direct);
            try (Admin admin = admin()) {
                Map<Integer, List<Integer>> replicas =
                        Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2));
                createTopics(admin, new NewTopic("orders", replicas));
            }
            for (int id = 1; id <= 3; id++) {
                cluster.stop(id);
                start(id, true);
                awaitAddresses(id < 3 ? direct : shared);
                writeAndRead();
            }
            assertThat(cluster.printed(1)).anyMatch(it -> it.contains("because nodes [3] do not relay"));

            cluster.stop(2);
            start(2, false);
            awaitAddresses(direct);
            writeAndRead();
        }
    }

    private void start(int id, boolean relays) throws IOException {
        List<String> command = NodeJvm.tailrace(NodeJvm.SMALL);
        if (!relays && !EARLIER.isEmpty()) {
            command = new ArrayList<>(List.of(Command.jdkTool("java")));
            command.addAll(NodeJvm.SMALL);
            command.addAll(List.of("-jar", EARLIER));
        }
        cluster.start(
                id,
                command,
                "listeners",
                "PLAINTEXT://127.0.0.1" + id + ":" + port,
                "shared.listeners",
                relays ? "PLAINTEXT://127.0.0.11:" + (port + 1) + "-" + (port + 3) : "",
                "shared.listeners.first.node.id",
                relays ? "1" : "");
    }

    /** Waits until every node lists three nodes, and checks their addresses. */
    private void awaitAddresses(List<String> expected) {
        for (int id = 1; id <= 3; id++) {
            String host = "127.0.0.1" + id;
            cluster.eventually(() -> {
                try (RawClient client = new RawClient(new Socket(host, port))) {
                    client.send(ApiKeys.METADATA, 9, 1, new MetadataRequestData());
                    assertThat(client.receive(ApiKeys.METADATA, 9, 1, new MetadataResponseData())
                                    .brokers())
                            .extracting(it -> it.host() + ":" + it.port())
                            .isEqualTo(expected);
                }
            });
        }
    }

    private void writeAndRead() throws Exception {
        rounds++;
        try (KafkaProducer<byte[], byte[]> producer = producer()) {
            for (int partition = 0; partition < 3; partition++) {
                producer.send(new ProducerRecord<>("orders", partition, null, new byte[100]))
                        .get();
                try (KafkaConsumer<byte[], byte[]> consumer = consumer(new TopicPartition("orders", partition))) {
                    assertThat(BrokerFixture.poll(consumer, rounds)).hasSize(rounds);
                }
            }
        }
    }
}
