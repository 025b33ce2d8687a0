// SPDX-License-Identifier: Apache-2.0
package io.tailrace.gateway.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.cluster.metadata.TopicImage;
import io.tailrace.gateway.lookup.OnePartition;
import io.tailrace.gateway.publish.KeyPlacement.CopyRemainsException;
import io.tailrace.log.LogConfig;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("slow")
final class MixedTopicsTest {

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void stop() {
        vertx.close().await();
    }

    @Test
    void deletionsAndWritesOfSessionsFailUntilALeaderHasCheckedTheKeys(@TempDir Path dir) {
        OnePartition log = new OnePartition(vertx, dir, 1 << 24);
        log.brokerCount = 1;
        log.copies = 2;
        log.append("a", "1");
        MixedTopics topics = new MixedTopics(vertx, log, log.node(1).lookups, any -> LogConfig.DEFAULT);
        TopicImage topic = log.image().topics().get("t");

        log.isDown = true;
        assertThatThrownBy(() -> topics.partitioning(topic, true, false).await())
                .isInstanceOf(CopyRemainsException.class);
        assertThatThrownBy(() -> topics.partitioning(topic, false, true).await())
                .isInstanceOf(CopyRemainsException.class);
        assertThat(topics.partitioning(topic, false, false).await().hasStrays()).isFalse();

        log.isDown = false;
        assertThat(topics.partitioning(topic, false, true).await().hasStrays()).isTrue();
        assertThat(topics.partitioning(topic, true, false).await().hasStrays()).isTrue();
    }
}
