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
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
 * schedules wait, 100,000 more become due during 20 kills, as many are cancelled, and kcat reads the target.
 */
@Tag("cluster")
@Timeout(3_600)
final class ScheduleKillsIT {
    private static final int WAITING = TestOptions.size(1_000, 1_000_000);
    private static final int KILLS = TestOptions.size(1, 20);
    private static final int DUE_PER_KILL = TestOptions.size(500, 5_000);
    private static final int PARTITIONS = 3;
    private static final String[] SETTINGS = {"min.insync.replicas", "2"};

    /** The time at which the first record of each round is due. */
    private final long[] firstDueMs = new long[KILLS];

    /** The keys whose cancellation was acknowledged before their due time. */
    private final Set<String> cancelled = new HashSet<>();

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
                Instant now = Instant.now();
                send(
                        producer,
                        WAITING,
                        i -> timer(
                                "waiting-" + i,
                                now.plus(Duration.ofDays(1 + i % 365)).toEpochMilli()));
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
            for (String isolation : List.of("read_committed", "read_uncommitted")) {
                check(isolation, read(cluster, isolation).toList());
            }
        }
    }

    private void check(String isolation, List<String> lines) {
        int[] deliveries = new int[KILLS * DUE_PER_KILL];
        long[] maxLatenessMs = new long[KILLS];
        for (String line : lines) {
            String[] fields = line.split(" ", -1);
            assertThat(line).matches(it -> !it.startsWith("waiting-") && !cancelled.contains(fields[0]), "is due");
            if (line.startsWith("due-")) {
                int number = number(fields[0]);
                int round = number / DUE_PER_KILL;
                long latenessMs = Long.parseLong(fields[1]) - dueMs(number);
                assertThat(latenessMs).as(line).isNotNegative();
                maxLatenessMs[round] = Math.max(maxLatenessMs[round], latenessMs);
                deliveries[number]++;
            }
        }
        System.out.printf(
                "%s: %d of %d records were scheduled, and %d cancelled in time; highest lateness of each kill, ms: %s%n",
                isolation,
                IntStream.of(deliveries).sum(),
                lines.size(),
                cancelled.size(),
                Arrays.toString(maxLatenessMs));
        assertThat(IntStream.range(0, deliveries.length)
                        .filter(i -> deliveries[i] != 1)
                        .mapToObj(i -> "due-" + i + " arrived " + deliveries[i] + " times"))
                .as(isolation)
                .isEmpty();
    }

    private long dueMs(int number) {
        return firstDueMs[number / DUE_PER_KILL] + 2_000L * (number % DUE_PER_KILL) / DUE_PER_KILL;
    }

    private static int number(String key) {
        return Integer.parseInt(key.substring(key.indexOf('-') + 1));
    }

    /** Kills when a record of this round has arrived. Each fourth kill hits a leader of the target. */
    private void killDuringDelivery(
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
            firstDueMs[round] = Instant.now().plusSeconds(2).toEpochMilli();
            send(producer, DUE_PER_KILL, i -> timer("cancelled-" + (first + i), dueMs(first + i)));
            send(producer, DUE_PER_KILL, i -> Schedules.cancel("timers", "cancelled-" + (first + i)));
            long acknowledgedMs = System.currentTimeMillis();
            IntStream.range(first, first + DUE_PER_KILL)
                    .filter(i -> acknowledgedMs < dueMs(i))
                    .forEach(i -> cancelled.add("cancelled-" + i));
            send(producer, DUE_PER_KILL, i -> timer("due-" + (first + i), dueMs(first + i)));
            Eventually.await()
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> consumer.poll(Duration.ofMillis(100)).records(watched).stream()
                            .anyMatch(it -> it.key() != null && number(it.key()) >= first));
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

    private static ProducerRecord<String, String> timer(String key, long dueMs) {
        return Schedules.at(Instant.ofEpochMilli(dueMs), new ProducerRecord<>("timers", key, "v".repeat(100)));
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

    /** Returns the key and the timestamp of each record in the target. */
    private static Stream<String> read(ClusterProcesses cluster, String isolation) throws Exception {
        if (!TestOptions.isFull()) {
            return cluster.clients().readAll("orders", PARTITIONS, "isolation.level", isolation).stream()
                    .map(it -> it.key() + " " + it.timestamp());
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
                        "%k %T\n",
                        "-Xlog_level=0",
                        "-X",
                        "isolation.level=" + isolation)
                .run()
                .assertSuccess()
                .lines();
    }
}
