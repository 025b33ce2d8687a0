// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.internal.runtime.VertxInternals;
import io.vertx.core.Vertx;
import io.vertx.core.net.SocketAddress;
import io.vertx.micrometer.MicrometerMetricsFactory;
import org.junit.jupiter.api.Test;

/** Micrometer's meters for requests to brokers. */
final class MetricsTest {

    @Test
    void requestsThatAreAnsweredAreCountedAndNotPending() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        Vertx vertx = Vertx.builder()
                .withMetrics(new MicrometerMetricsFactory(registry))
                .build();
        VertxInternals.Requests requests = VertxInternals.of(vertx)
                .requestsTo(SocketAddress.inetSocketAddress(9092, "localhost"), "tailrace-produce");
        assertThat(requests).isNotNull();
        for (int i = 0; i < 3; i++) {
            requests.responded(requests.sent("PRODUCE", 10), 10);
        }
        assertThat(registry.get("vertx.kafka.processing.pending").gauge().value())
                .isZero();
        assertThat(registry.get("vertx.kafka.processing.time").timer().count()).isEqualTo(3);
        vertx.close();
    }
}
