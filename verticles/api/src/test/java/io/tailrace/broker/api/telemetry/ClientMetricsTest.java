// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.api.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.api.telemetry.PushedMetrics.Sample;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class ClientMetricsTest {

    private static final int INTERVAL_MS = 1_000;
    private static final Uuid CLIENT = new Uuid(1, 2);

    private final ClientMetrics clients = new ClientMetrics();

    private static Sample sample(String name, Map<String, String> labels, double value) {
        return new Sample(name, new TreeMap<>(labels), value);
    }

    private void push(Uuid client, long nowMs, Sample... samples) {
        assertThat(clients.mayPush(client, INTERVAL_MS, false, nowMs)).isTrue();
        clients.take(client, "shop", List.of(samples));
    }

    @Test
    void reportsPushedMetricsUnderNamesThatAreNeverTheNodesOwn() {
        push(
                CLIENT,
                0,
                sample("org.apache.kafka.producer.record.send.total", Map.of("node.id", "1"), 7),
                sample("tailrace.log.bytes", Map.of(), 1));
        assertThat(clients.text(1).lines().filter(line -> !line.startsWith("#")))
                .containsExactly(
                        "client_tailrace_log_bytes{client_id=\"shop\",client_instance_id=\"" + CLIENT + "\"} 1.0",
                        "kafka_producer_record_send_total{client_id=\"shop\",client_instance_id=\"" + CLIENT
                                + "\",node_id=\"1\"} 7.0");
    }

    @Test
    void textOfClientsStaysText() {
        push(CLIENT, 0, sample("a{b} 1\nc", Map.of("x y", "1\"} 2\n# \\"), 3));
        assertThat(clients.text(1).lines())
                .hasSize(3)
                .last()
                .asString()
                .startsWith("client_a_b__1_c{")
                .endsWith("x_y=\"1\\\"} 2\\n# \\\\\"} 3.0");
    }

    @Test
    void forgetsAClientThatPushesNoMore() {
        push(CLIENT, 0, sample("m", Map.of(), 1));
        assertThat(clients.text(2 * INTERVAL_MS)).isNotEmpty();
        assertThat(clients.text(3 * INTERVAL_MS)).isEmpty();
    }

    @Test
    void boundsHowOftenHowMuchAndForHowManyClients() {
        push(
                CLIENT,
                0,
                IntStream.range(0, 2 * ClientMetrics.MAX_SAMPLES)
                        .mapToObj(i -> sample("m", Map.of("i", Integer.toString(i)), i))
                        .toArray(Sample[]::new));
        assertThat(clients.text(1).lines()).hasSize(2 + ClientMetrics.MAX_SAMPLES);
        assertThat(clients.mayPush(CLIENT, INTERVAL_MS, false, 1)).isFalse();
        assertThat(clients.mayPush(CLIENT, INTERVAL_MS, true, 1))
                .as("the last push")
                .isTrue();
        assertThat(clients.mayPush(CLIENT, INTERVAL_MS, true, 1)).isFalse();
        for (int i = 1; i < ClientMetrics.MAX_CLIENTS; i++) {
            assertThat(clients.mayPush(new Uuid(5, i), INTERVAL_MS, false, 1)).isTrue();
        }
        assertThat(clients.mayPush(new Uuid(6, 6), INTERVAL_MS, false, 1)).isFalse();
        assertThat(clients.mayPush(new Uuid(6, 6), INTERVAL_MS, false, 4 * INTERVAL_MS))
                .isTrue();
    }

    @Test
    void aSeriesThatComesTwiceIsReportedOnce() {
        push(CLIENT, 0, sample("a.b", Map.of(), 1), sample("a-b", Map.of(), 2));
        assertThat(clients.text(1).lines().filter(line -> !line.startsWith("#")))
                .hasSize(1);
    }
}
