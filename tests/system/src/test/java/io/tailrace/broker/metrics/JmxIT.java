// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import static io.tailrace.broker.StockClients.createTopics;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.ClusterProcesses.Place;
import io.tailrace.support.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Prometheus' JMX exporter reads Kafka's metrics from a cluster. {@code -Dtailrace.jmx.rules=FILE} runs the test with the
 * exporter's own rules for Kafka, which give the same names as those here.
 */
@DisabledOnOs(OS.WINDOWS)
@Tag("cluster")
final class JmxIT {

    private static final Path EXPORTER = Path.of("target", "jmx-exporter.jar").toAbsolutePath();
    private static final String RULES =
            """
            lowercaseOutputName: true
            rules:
              - { pattern: 'kafka.(\\w+)<type=(\\w+), name=(\\w+)><>Value', name: 'kafka_$1_$2_$3' }
              - { pattern: 'kafka.(\\w+)<type=(\\w+), name=(\\w+)PerSec><>Count', name: 'kafka_$1_$2_$3_total', type: COUNTER }
              - { pattern: 'kafka.log<type=Log, name=LogEndOffset, topic=watched, partition=0><>Value', name: kafka_log_log_logendoffset }
              - { pattern: 'kafka.network<type=RequestMetrics, name=TotalTimeMs, request=Produce><>99thPercentile',
                  name: kafka_network_requestmetrics_totaltimems, labels: { quantile: '0.99', request: Produce } }
            """;
    private static final String UNDER_REPLICATED = "kafka_server_replicamanager_underreplicatedpartitions";

    @TempDir
    Path dir;

    private final List<Integer> ports = new ArrayList<>();

    @Test
    void theExporterReportsUnderReplicatedPartitionsWhileANodeIsDown() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses(dir, placesWithExporters())) {
            for (int node = 1; node <= 3; node++) {
                cluster.start(node);
            }
            cluster.eventually(() -> assertThat(sum("kafka_controller_kafkacontroller_activebrokercount", 1, 2, 3))
                    .isEqualTo(3));
            try (Admin admin = cluster.admin();
                    KafkaProducer<String, String> producer = cluster.clients().stringProducer()) {
                createTopics(admin, new NewTopic("watched", 6, (short) 3).configs(Map.of("min.insync.replicas", "2")));
                producer.send(new ProducerRecord<>("watched", 0, "key", "value"))
                        .get();
            }
            cluster.eventually(() -> {
                assertThat(sum("kafka_server_replicamanager_leadercount", 1, 2, 3))
                        .isEqualTo(6);
                assertThat(sum(UNDER_REPLICATED, 1, 2, 3)).isZero();
                assertThat(sum("kafka_log_log_logendoffset", 1, 2, 3)).isEqualTo(3);
                assertThat(sum("kafka_server_brokertopicmetrics_messagesin_total ", 1, 2, 3))
                        .isEqualTo(1);
            });
            assertThat(scrape(1) + scrape(2) + scrape(3))
                    .contains("kafka_network_requestmetrics_totaltimems{quantile=\"0.99\",request=\"Produce\"}");

            cluster.kill(3);

            cluster.eventually(() -> {
                assertThat(sum(UNDER_REPLICATED, 1, 2)).isEqualTo(6);
                assertThat(sum("kafka_server_replicamanager_atminisrpartitioncount", 1, 2))
                        .isEqualTo(6);
                assertThat(sum("kafka_server_replicamanager_underminisrpartitioncount", 1, 2))
                        .isZero();
                assertThat(sum("kafka_server_replicamanager_isrshrinks_total", 1, 2))
                        .isGreaterThanOrEqualTo(6);
                assertThat(sum("kafka_controller_kafkacontroller_activecontrollercount", 1, 2))
                        .isEqualTo(1);
                assertThat(sum("kafka_controller_kafkacontroller_fencedbrokercount", 1, 2))
                        .isEqualTo(1);
                assertThat(sum("kafka_controller_controllerstats_uncleanleaderelections_total", 1, 2))
                        .isZero();
            });
        }
    }

    private List<Place> placesWithExporters() throws IOException {
        String rules = System.getProperty(
                "tailrace.jmx.rules",
                Files.writeString(dir.resolve("rules.yml"), RULES).toString());
        List<Place> places = new ArrayList<>();
        for (Place place : ClusterProcesses.onLoopback(dir, 3)) {
            ports.add(FreePorts.one());
            String options = "JDK_JAVA_OPTIONS=-Dtailrace.jmx=true -javaagent:%s=127.0.0.1:%d:%s"
                    .formatted(EXPORTER, ports.getLast(), rules);
            places.add(new Place(
                    place.host(), place.kafkaPort(), place.clusterPort(), place.data(), List.of("env", options)));
        }
        return places;
    }

    /** Returns the sum of all series that begin with the name. Each node must have one. */
    private double sum(String name, int... nodes) throws IOException {
        double sum = 0;
        for (int node : nodes) {
            List<String> series =
                    scrape(node).lines().filter(line -> line.startsWith(name)).toList();
            assertThat(series).as("%s of node %d", name, node).isNotEmpty();
            sum += series.stream()
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                    .sum();
        }
        return sum;
    }

    private String scrape(int node) throws IOException {
        try (InputStream in = URI.create("http://127.0.0.1:" + ports.get(node - 1) + "/metrics")
                .toURL()
                .openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }
}
