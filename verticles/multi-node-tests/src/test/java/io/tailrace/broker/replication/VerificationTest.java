// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.controller.TestController;
import io.tailrace.cluster.bus.BeginVerification;
import io.tailrace.cluster.bus.PartitionKey;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A shard's responses before the first batch of a transaction is appended. */
@Tag("cluster")
class VerificationTest {

    @TempDir
    private Path directory;

    private final TestController controller = new TestController();
    private TestNode node;

    @BeforeEach
    void start() {
        node = new TestNode(1, directory, controller, new TestWire());
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void hasTheCoordinatorAskedAboutTheFirstBatch() {
        PartitionKey partition = PartitionKey.of(controller.createTopic("new", List.of(1), 1), 0);

        BeginVerification.Start start = node.beginVerification(partition, 7);

        assertThat(start.refusal()).isEqualTo(Errors.NONE);
        assertThat(start.guard()).isPositive();
    }

    /** Otherwise the append would pass once the shard knows the topic, and be rejected for good: the coordinator was never asked. */
    @Test
    void refusesAPartitionThatItDoesNotKnowYet() {
        PartitionKey partition = new PartitionKey(Uuid.randomUuid(), "not heard of yet", 0);

        assertThat(node.beginVerification(partition, 7))
                .isEqualTo(BeginVerification.Start.refused(Errors.UNKNOWN_TOPIC_ID));
    }
}
