// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.protocol.view.ViewDefinition;
import io.tailrace.support.FreePorts;
import io.tailrace.support.Http;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;

/** Many views of one source, on nodes with 256 MiB of heap. {@code ReadBudgetsTest} checks their reads in each run. */
@Tag("cluster")
@Timeout(1200)
@EnabledIf(TestOptions.IS_FULL)
@RunsAlone
final class ManyViewsIT {

    private static final int PARTITIONS = 12;
    private static final int ROWS = 7_500;
    private static final Duration PATIENCE = Duration.ofMinutes(8);
    private static final Duration MEASURED = Duration.ofSeconds(30);

    /** A store counts the seconds until it may forget replaced rows, for a minute after its last record. */
    private static final Duration SETTLING = Duration.ofSeconds(75);

    @TempDir
    Path dir;

    private final List<Integer> ports = new ArrayList<>();
    private ClusterProcesses cluster;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aHundredViewsTakeAWriteOf15Megabytes() throws Exception {
        start(3);
        createViews(100);
        awaitCurrent(100, 0);

        write(ROWS);

        awaitCurrent(100, ROWS);
    }

    @Test
    void idleViewsTakeAtMostTwoPercentOfACore() throws Exception {
        start(1);
        write(PARTITIONS);
        Thread.sleep(MEASURED.dividedBy(2));
        double without = coreShare();
        createViews(150);
        awaitCurrent(150, PARTITIONS);
        Thread.sleep(SETTLING);

        double with = coreShare();

        System.out.printf(
                "an idle node takes %.2f %% of a core, and %.2f %% with 150 views%n", 100 * without, 100 * with);
        assertThat(with - without).isLessThanOrEqualTo(0.02);
        awaitCurrent(150, PARTITIONS);
    }

    private void start(int nodes) throws IOException {
        cluster = new ClusterProcesses(dir, nodes);
        for (int node = 1; node <= nodes; node++) {
            ports.add(FreePorts.one());
            cluster.start(node, "http.port", "" + ports.getLast());
        }
        create(List.of(new NewTopic("source", PARTITIONS, (short) nodes)));
    }

    private void createViews(int count) {
        Map<String, String> definition = Map.of(
                ViewDefinition.SOURCE, "source",
                ViewDefinition.BY, "tenant",
                ViewDefinition.COLUMNS, "id,status,rank");
        create(IntStream.range(0, count)
                .mapToObj(it -> new NewTopic("view" + it, 1, (short) cluster.size()).configs(definition))
                .toList());
    }

    private void create(List<NewTopic> topics) {
        try (Admin admin = cluster.admin()) {
            admin.createTopics(topics)
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        }
    }

    /** Writes rows of 2 kB in batches of up to 1 MB, as librdkafka does. */
    private void write(int rows) {
        try (var producer = cluster.clients().stringProducer("batch.size", "1000000", "linger.ms", "1000")) {
            for (int id = 0; id < rows; id++) {
                String row = "{\"id\":%d,\"tenant\":%d,\"status\":\"open\",\"rank\":%d,\"text\":\"%s\"}"
                        .formatted(id, id % 10, id % 97, "x".repeat(1_940));
                var unused = producer.send(new ProducerRecord<>("source", "" + id, row));
            }
        }
    }

    private void awaitCurrent(int views, int rows) {
        cluster.eventually(PATIENCE, () -> {
            Thread.sleep(2_000); // The metrics of so many views are costly.
            List<String> metrics = new ArrayList<>();
            for (int port : ports) {
                Http.get("http://127.0.0.1:" + port + "/metrics").body().lines().forEach(metrics::add);
            }
            assertThat(count(metrics, "tailrace_view_rows", rows))
                    .as("complete views")
                    .isEqualTo(views);
            assertThat(count(metrics, "tailrace_view_lag_seconds", 0))
                    .as("current views")
                    .isEqualTo(views);
        });
    }

    private static long count(List<String> metrics, String name, int value) {
        return metrics.stream()
                .filter(line -> line.startsWith(name + "{") && line.endsWith(" " + (double) value))
                .count();
    }

    private double coreShare() throws InterruptedException {
        Duration before = cluster.cpu(1);
        Thread.sleep(MEASURED);
        return (double) cluster.cpu(1).minus(before).toMillis() / MEASURED.toMillis();
    }
}
