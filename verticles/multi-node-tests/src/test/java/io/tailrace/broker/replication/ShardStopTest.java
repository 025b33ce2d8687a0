// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.controller.TestController;
import io.tailrace.cluster.bus.PartitionKey;
import io.tailrace.cluster.metadata.ControllerRequest.DeleteTopics;
import io.tailrace.cluster.metadata.ControllerRequest.TopicRef;
import io.tailrace.support.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ShardStopTest {

    @Test
    void aShardStopsAfterASlowDeletion(@TempDir Path directory) {
        TestController controller = new TestController();
        TestNode node = new TestNode(1, directory, controller, new TestWire());
        Map<String, String> settings = Map.of("file.delete.delay.ms", "0");
        PartitionKey key = PartitionKey.of(controller.createTopic("t", List.of(1), settings), 0);
        CompletableFuture<Void> deleting = new CompletableFuture<>();
        CompletableFuture<Void> diskResponds = new CompletableFuture<>();
        node.disk().onDelete(path -> {
            if (Thread.currentThread().getName().startsWith("tailrace-removal")) {
                deleting.complete(null);
                diskResponds.join();
            }
        });
        Eventually.until(() -> node.append(key, "a", 30_000).error() == Errors.NONE);
        var unused = controller.ask(new DeleteTopics(List.of(TopicRef.named("t"))));
        assertThat(deleting).succeedsWithin(Eventually.TIMEOUT);

        CompletableFuture<Void> stopped = CompletableFuture.runAsync(
                node::close, task -> Thread.ofPlatform().start(task));
        assertThat(stopped).as("the shard waits for the deletion").failsWithin(Duration.ofSeconds(1));
        assertThat(stopped).isNotDone();
        diskResponds.complete(null);

        assertThat(stopped).succeedsWithin(Eventually.TIMEOUT);
    }
}
