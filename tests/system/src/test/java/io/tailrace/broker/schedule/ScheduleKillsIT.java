// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.StockClients;
import io.tailrace.broker.command.TypedLine;
import io.tailrace.client.Schedules;
import io.tailrace.support.Command;
import io.tailrace.support.Eventually;
import io.tailrace.support.TestOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Leaders with 256 MiB of heap are killed while they deliver to a busy target. With {@code tailrace.full}, a million
 * schedules wait, 100,000 more become due during 20 kills, and kcat reads them.
 */
@Tag("cluster")
@Timeout(3_600)
final class ScheduleKillsIT {
    private static final int WAITING = TestOptions.size(1_000, 1_000_000);
    private static final int KILLS = TestOptions.size(1, 20);
    private static final int DUE_PER_KILL = TestOptions.size(500, 5_000);
    private static final int PARTITIONS = 3;
    private static final String[] SETTINGS = {"min.insync.replicas", "2"};

    @Test
    void eachScheduleIsDeliveredOnce(@TempDir Path dir) throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.serving(dir, 3, SETTINGS);
                Admin admin = cluster.admin()) {
            StockClients.createTopics(
                    admin,
                    new NewTopic("orders", PARTITIONS, (short) 3),
                    new NewTopic("timers", 1, (short) 3).configs(Map.of("schedule.target", "orders")));
            try (var producer = producer(cluster);
                    var other = producer(cluster);
                    var noise = Executors.newSingleThreadScheduledExecutor()) {
                send(producer, WAITING, i -> timer("waiting-" + i, Duration.ofDays(1 + i % 365)));
                awaitOnlyWaiting(cluster);
                var busy = noise.scheduleWithFixedDelay(
                        () -> send(other, 300, i -> new ProducerRecord<>("orders", i % PARTITIONS, null, "noise")),
                        0,
                        200,
                        TimeUnit.MILLISECONDS);
                for (int round = 0; round < KILLS; round++) {
                    killDuringDelivery(cluster, admin, producer, round);
                }
                awaitOnlyWaiting(cluster);
                assertThat(busy.cancel(false))
                        .as("the other producer still runs")
                        .isTrue();
            }
            List<String> expected = IntStream.range(0, KILLS * DUE_PER_KILL)
                    .mapToObj(i -> "due-" + i)
                    .sorted()
                    .toList();
            for (String isolation : List.of("read_committed", "read_uncommitted")) {
                List<String> keys = keys(cluster, isolation).toList();
                List<String> scheduled = keys.stream()
                        .filter(it -> it.matches("(due|waiting)-.*"))
                        .sorted()
                        .toList();
                System.out.println(isolation + ": " + scheduled.size() + " scheduled records among " + keys.size());
                assertThat(scheduled).as(isolation).isEqualTo(expected);
            }
        }
    }

    /** Kills when a record of this round has arrived. Each fourth kill hits a leader of the target. */
    private static void killDuringDelivery(
            ClusterProcesses cluster, Admin admin, KafkaProducer<String, String> producer, int round)
            throws IOException {
        Eventually.eventually(() -> Stream.of("timers", "orders").forEach(topic -> assertThat(
                        ClusterProcesses.describe(admin, topic).partitions())
                .allMatch(it -> it.isr().size() == 3)));
        int victim = ClusterProcesses.describe(admin, round % 4 == 3 ? "orders" : "timers")
                .partitions()
                .getFirst()
                .leader()
                .id();
        int first = round * DUE_PER_KILL;
        TopicPartition watched = new TopicPartition("orders", 0);
        try (var consumer = cluster.clients().stringConsumer()) {
            consumer.assign(List.of(watched));
            consumer.position(watched);
            send(
                    producer,
                    DUE_PER_KILL,
                    i -> timer("due-" + (first + i), Duration.ofMillis(1_000 + 3_000L * i / DUE_PER_KILL)));
            Eventually.await()
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> consumer.poll(Duration.ofMillis(100)).records(watched).stream()
                            .anyMatch(it -> it.key() != null
                                    && Integer.parseInt(it.key().substring("due-".length())) >= first));
            cluster.kill(victim);
        }
        if (round < KILLS - 1) {
            cluster.start(victim, SETTINGS);
            cluster.awaitServing();
        }
    }

    private static KafkaProducer<String, String> producer(ClusterProcesses cluster) {
        return cluster.clients()
                .stringProducer(
                        "batch.size",
                        "262144",
                        "linger.ms",
                        "50",
                        "delivery.timeout.ms",
                        "900000",
                        "max.block.ms",
                        "900000");
    }

    private static ProducerRecord<String, String> timer(String key, Duration delay) {
        return Schedules.after(delay, new ProducerRecord<>("timers", key, "v".repeat(100)));
    }

    static void send(
            KafkaProducer<String, String> producer, int count, IntFunction<ProducerRecord<String, String>> record) {
        AtomicReference<Exception> failure = new AtomicReference<>();
        for (int i = 0; i < count; i++) {
            var unused = producer.send(record.apply(i), (written, error) -> failure.compareAndSet(null, error));
        }
        producer.flush();
        assertThat(failure.get()).isNull();
    }

    private static void awaitOnlyWaiting(ClusterProcesses cluster) {
        awaitWaiting(cluster.bootstrap(), WAITING);
    }

    static void awaitWaiting(String address, int count) {
        Eventually.await()
                .atMost(Duration.ofMinutes(10))
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> assertThat(TypedLine.run(address, new byte[0], "schedules", "timers", "-n", "0")
                                .complaints()
                                .replace(",", ""))
                        .startsWith(count + " records wait"));
    }

    private static Stream<String> keys(ClusterProcesses cluster, String isolation) throws Exception {
        if (!TestOptions.isFull()) {
            return cluster.clients().readAll("orders", PARTITIONS, "isolation.level", isolation).stream()
                    .map(it -> String.valueOf(it.key()));
        }
        String running = cluster.address(cluster.isRunning(1) ? 1 : 2);
        return Command.of(
                        "kcat",
                        "-C",
                        "-b",
                        running,
                        "-t",
                        "orders",
                        "-e",
                        "-q",
                        "-f",
                        "%k\n",
                        "-X",
                        "isolation.level=" + isolation)
                .run()
                .assertSuccess()
                .lines();
    }
}
