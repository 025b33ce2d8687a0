// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KafkaNodeTest {

    private static final String PROTOCOLS = "listener.security.protocol.map";
    private static final String FLUSH = "log.flush.interval.messages";

    @TempDir
    private Path dir;

    @Test
    void syncsAndEncryptsOnlyIfItIsDurable() throws Exception {
        Files.createFile(Files.createDirectory(dir.resolve("libs")).resolve("kafka-server-4.4.0.jar"));
        Layout cluster = new Layout(List.of(10_000, 10_005, 10_010), Layout.HOST, false);
        KafkaNode stock = (KafkaNode) Build.find(dir.toString(), System.err);
        KafkaNode durable = (KafkaNode) Build.find("kafka-durable:" + dir, System.err);

        assertThat(durable.defaultName()).isEqualTo("durable Kafka 4.4.0");
        assertThat(durable.properties(cluster, 1, Map.of()))
                .containsEntry(FLUSH, "1")
                .containsEntry(PROTOCOLS, "CONTROLLER:SSL,PEERS:SSL,PLAINTEXT:PLAINTEXT,SSL:SSL");
        assertThat(stock.properties(cluster, 1, Map.of()))
                .doesNotContainKey(FLUSH)
                .containsEntry(PROTOCOLS, "CONTROLLER:PLAINTEXT,PEERS:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL");
    }

    @Test
    void namesAFolderWithoutKafka() {
        assertThatThrownBy(() -> Build.find("kafka-durable:" + dir.resolve("missing"), System.err))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("there is no Apache Kafka in " + dir.resolve("missing"));
    }
}
