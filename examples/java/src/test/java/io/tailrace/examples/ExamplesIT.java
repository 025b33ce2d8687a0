// SPDX-License-Identifier: Apache-2.0
package io.tailrace.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.smallrye.mutiny.Uni;
import io.tailrace.client.ClientOptions;
import io.tailrace.client.TailraceClient;
import io.tailrace.testing.RunningNode;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs each example against a node and checks its result. */
@Tag("smoke")
@Tag("slow")
class ExamplesIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static RunningNode node;
    private static Vertx vertx;
    private static TailraceClient client;

    @BeforeAll
    static void start() {
        node = RunningNode.start();
        vertx = Vertx.vertx();
        client = TailraceClient.create(vertx, ClientOptions.of(node.address()));
    }

    @AfterAll
    static void stop() {
        result(client.close());
        vertx.close().toCompletionStage().toCompletableFuture().join();
        node.close();
    }

    @Test
    void messaging() {
        assertThat(result(Messaging.run(client))).isEqualTo("nowhere");
    }

    @Test
    void activityTracking() {
        assertThat(result(ActivityTracking.run(client))).isEqualTo(Map.of("/", 2L, "/shoes", 1L, "/cart", 1L));
    }

    @Test
    void metrics() {
        assertThat(result(Monitoring.run(client))).isEqualTo("db");
    }

    @Test
    void logAggregation() {
        assertThat(result(LogAggregation.run(client)))
                .containsExactlyInAnyOrder(
                        "billing: ERROR the database does not respond", "web: ERROR 500 POST /order");
    }

    @Test
    void streamProcessing() {
        assertThat(result(StreamProcessing.run(client))).containsExactlyInAnyOrder("ann pays 60", "bob pays 45");
    }

    @Test
    void requestAndReply() {
        assertThat(result(RequestAndReply.run(client))).containsExactly("lamp costs 40", "table costs 50");
    }

    private static <T> T result(Uni<T> work) {
        return work.await().atMost(TIMEOUT);
    }
}
