// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code kafka-share-groups.sh} on a group that has read, and on its offsets. */
class ShareToolIT {

    private static final String GROUP = "mailers";

    @TempDir
    static Path dir;

    @Test
    void describesMovesAndForgetsWhereAGroupIs() throws Exception {
        try (NodeWithTools node = NodeWithTools.start(dir.resolve("data"))) {
            node.ok("kafka-topics", "--create", "--topic", "mails");
            try (var consumer = new KafkaShareConsumer<>(
                    Map.of("bootstrap.servers", node.address(), "group.id", GROUP),
                    new StringDeserializer(),
                    new StringDeserializer())) {
                consumer.subscribe(List.of("mails"));
                while (offsets(node).stream().noneMatch(line -> line.startsWith(GROUP))) {
                    consumer.poll(Duration.ofMillis(200));
                }
                assertThat(node.ok("kafka-share-groups", "--delete-offsets", "--group", GROUP, "--topic", "mails"))
                        .as("while it has members")
                        .anyMatch(line -> line.startsWith("mails") && line.contains("Error"));
            }
            assertThat(offsets(node)).last(STRING).matches("mailers +mails +0 .*");
            node.ok(
                    "kafka-share-groups",
                    "--reset-offsets",
                    "--group",
                    GROUP,
                    "--topic",
                    "mails",
                    "--to-earliest",
                    "--execute");
            assertThat(node.ok("kafka-share-groups", "--delete-offsets", "--group", GROUP, "--topic", "mails"))
                    .last(STRING)
                    .matches("mails +Successful *");
            assertThat(offsets(node)).noneMatch(line -> line.contains("mails "));
            node.ok("kafka-share-groups", "--delete", "--group", GROUP);
            assertThat(node.ok("kafka-share-groups", "--list")).doesNotContain(GROUP);
        }
    }

    private static List<String> offsets(NodeWithTools node) {
        return node.tools
                .run("kafka-share-groups", node.on("--describe", "--offsets", "--group", GROUP))
                .lines();
    }
}
