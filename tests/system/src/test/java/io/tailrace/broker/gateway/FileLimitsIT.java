// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.gateway;

import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.broker.NodeJvm;
import io.tailrace.broker.NodeProcess;
import io.tailrace.broker.StockClients;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import java.io.Closeable;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Clients ask for twice the file descriptors or inodes that a node has. */
@Tag("cluster")
@Timeout(300)
@EnabledOnOs(OS.LINUX)
final class FileLimitsIT {

    private static final int MAX_OPEN_FILES = 4_096;

    @TempDir
    Path dir;

    private final int port = FreePorts.one();

    @Test
    void connectionsLeaveTheLogsTheirDescriptors() throws Exception {
        try (NodeProcess node = start("sh", "-c", "ulimit -n " + MAX_OPEN_FILES + " && exec \"$@\"", "sh");
                HealthyClients healthy = healthyClients(node)) {
            StockClients kafka = StockClients.at(node.address());
            kafka.topic("wide", 400);
            assertThat(status()).contains("\"healthy\""); // later requests reuse this connection
            List<Closeable> crowd = new ArrayList<>();
            try {
                for (int i = 0; i < 2 * MAX_OPEN_FILES; i++) {
                    crowd.add(new java.net.Socket("127.0.0.1", i % 2 == 0 ? node.port() : port));
                }
                eventually(() -> {
                    crowd.add(new java.net.Socket("127.0.0.1", port));
                    assertThat(status()).contains("clients-refused", "ulimit -n");
                });

                awaitAll(writeToEach(healthy.producer(), 400));
                healthy.exchange(3, 100);
            } finally {
                for (Closeable socket : crowd) {
                    socket.close();
                }
            }
            assertThat(kafka.readAll("wide", 400)).hasSize(400);
            eventually(() -> assertThat(status()).contains("\"healthy\""));
            assertThat(node.output()).doesNotContain("Too many open files");
        }
    }

    @Test
    void onlyWritesThatNeedAnInodeWaitForOne() throws Exception {
        assumeTrue(new ProcessBuilder("sh", "-c", "unshare -rm true").start().waitFor() == 0, "needs user namespaces");
        Path data = Files.createDirectory(dir.resolve("data"));
        String mount = "mount -t tmpfs -o size=2g,nr_inodes=800 tmpfs \"$0\" && exec \"$@\"";
        try (NodeProcess node = start("unshare", "-rm", "sh", "-c", mount, data.toString());
                HealthyClients healthy = healthyClients(node);
                Admin admin = StockClients.at(node.address()).admin()) {
            Path volume = Path.of("/proc/" + node.pid() + "/root" + data);
            for (int i = 0; i < 700; i++) {
                Files.createFile(volume.resolve("other" + i));
            }
            admin.createTopics(List.of(new NewTopic("wide", 80, (short) 1)))
                    .all()
                    .get();
            List<Future<RecordMetadata>> writes = writeToEach(healthy.producer(), 80);

            eventually(() -> assertThat(status()).contains("disk-full", "no free inodes"));
            healthy.exchange(3, 100);
            assertThat(writes).anyMatch(it -> !it.isDone());

            for (int i = 0; i < 700; i++) {
                Files.delete(volume.resolve("other" + i));
            }
            awaitAll(writes);
            assertThat(StockClients.at(node.address()).readAll("wide", 80)).hasSize(80);
            eventually(() -> assertThat(status()).contains("\"healthy\""));
        }
    }

    private NodeProcess start(String... wrapper) throws Exception {
        return NodeProcess.start(List.of(wrapper), dir, NodeJvm.SMALL, "http.port", "" + port, "shards", "2");
    }

    private HealthyClients healthyClients(NodeProcess node) throws Exception {
        return new HealthyClients(
                StockClients.at(node.address()), Http.CLIENT, URI.create("ws://127.0.0.1:" + port + "/v1/socket"));
    }

    private String status() throws Exception {
        return Http.get("http://127.0.0.1:" + port + "/v1/admin/status").body();
    }

    private static List<Future<RecordMetadata>> writeToEach(KafkaProducer<String, String> producer, int partitions) {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> producer.send(new ProducerRecord<>("wide", partition, "key", "value")))
                .toList();
    }

    private static void awaitAll(List<Future<RecordMetadata>> writes) throws Exception {
        for (Future<RecordMetadata> write : writes) {
            write.get();
        }
    }
}
