// SPDX-License-Identifier: Apache-2.0
package io.tailrace.browser;

import static io.tailrace.broker.StockClients.createTopics;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.RunsAlone;
import io.tailrace.support.Command;
import io.tailrace.support.FreePorts;
import io.tailrace.support.TestOptions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes restart, together and in turn, while clients read a topic to its end again and again. Each read must be
 * complete or fail. {@code -Dtailrace.full=true} makes 20 restarts. kcat takes part if it is installed.
 */
@Timeout(3_600)
@Tag("browser")
@RunsAlone
final class ReadsDuringRestartsIT {

    private static final int RESTARTS = TestOptions.size(2, 20);
    private static final int RECORDS_PER_ROUND = 30;
    private static final int FAILED = -1;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);
    private static final List<TopicPartition> PARTITIONS =
            Stream.of(0, 1, 2).map(index -> new TopicPartition("t", index)).toList();

    /** Counts the records until every partition is live. Records that came before that event are still queued. */
    private static final String SUBSCRIBE =
            """
            const done = arguments[arguments.length - 1];
            import('/client.js').then(async ({ connect }) => {
              const connection = connect();
              const live = new Set();
              let count = 0;
              const finish = (result) => { done(result); connection.close(); };
              const timer = setTimeout(() => finish(-1), 20000);
              const onEvent = (event) => {
                if (event.type === 'state' && event.state === 'live' && live.add(event.partition).size === 3) {
                  clearTimeout(timer);
                  setTimeout(() => finish(count));
                }
              };
              for await (const record of connection.subscribe('t', { from: 'earliest', onEvent })) count++;
            }).catch(() => done(-1));
            """;

    private final List<Integer> httpPorts =
            Stream.generate(FreePorts::one).limit(3).toList();
    private final Map<String, Integer> completeReads = new ConcurrentSkipListMap<>();
    private final Queue<String> problems = new ConcurrentLinkedQueue<>();
    private volatile int acknowledged;
    private volatile boolean isOver;

    @Test
    void eachReadIsCompleteOrFails(@TempDir Path dir) throws Exception {
        try (ClusterProcesses nodes = new ClusterProcesses(dir, 3);
                Chromium browser = new Chromium()) {
            start(nodes, 1, 2, 3);
            try (Admin admin = nodes.admin()) {
                nodes.eventually(
                        () -> assertThat(admin.describeCluster().nodes().get()).hasSize(3));
                createTopics(admin, new NewTopic("t", 3, (short) 3).configs(Map.of("min.insync.replicas", "2")));
            }
            write(nodes);
            nodes.awaitHttp(httpPorts.getFirst());
            browser.open("http://localhost:" + httpPorts.getFirst() + "/client.js");
            List<Thread> readers = startReaders(nodes, browser);
            try {
                for (int restart = 0; restart < RESTARTS; restart++) {
                    restart(nodes, restart);
                    write(nodes);
                    assertThat(problems).isEmpty();
                    System.out.println("complete reads after " + (restart + 1) + " restarts: " + completeReads);
                }
                Map<String, Integer> before = Map.copyOf(completeReads);
                nodes.eventually(Duration.ofMinutes(3), () -> assertThat(completeReads)
                        .allSatisfy(
                                (reader, reads) -> assertThat(reads).as(reader).isGreaterThan(before.get(reader))));
            } finally {
                isOver = true;
                for (Thread reader : readers) {
                    reader.join();
                }
            }
        }
        assertThat(problems).isEmpty();
    }

    /** Restarts all nodes, then two single ones, and so on. Every other of each kind is a crash. */
    private void restart(ClusterProcesses nodes, int number) throws Exception {
        int[] ids = number % 3 == 0 ? new int[] {1, 2, 3} : new int[] {1 + (number - number / 3) % 3};
        if (number % 2 == 0) {
            nodes.stopTogether(ids).get(3, TimeUnit.MINUTES);
        } else {
            for (int id : ids) {
                nodes.kill(id);
            }
        }
        start(nodes, ids);
        try (Admin admin = nodes.admin()) {
            nodes.eventually(Duration.ofMinutes(5), () -> {
                assertThat(admin.describeCluster().nodes().get()).hasSize(3);
                assertThat(ClusterProcesses.describe(admin, "t").partitions())
                        .allMatch(it -> it.isr().size() == 3);
            });
        }
    }

    private void start(ClusterProcesses nodes, int... ids) throws IOException {
        for (int id : ids) {
            nodes.start(
                    id,
                    "broker.rack",
                    "rack" + id,
                    "http.port",
                    httpPorts.get(id - 1).toString(),
                    "replica.selector.class",
                    "org.apache.kafka.common.replica.RackAwareReplicaSelector");
        }
    }

    private void write(ClusterProcesses nodes) throws Exception {
        try (var producer = nodes.clients().stringProducer()) {
            int first = acknowledged;
            for (int i = first; i < first + RECORDS_PER_ROUND; i++) {
                producer.send(new ProducerRecord<>("t", i % 3, "k", "record")).get();
                acknowledged = i + 1;
            }
        }
    }

    private List<Thread> startReaders(ClusterProcesses nodes, Chromium browser) {
        List<Thread> readers = new ArrayList<>();
        readers.add(repeat("browser", () -> ((Number) browser.later(SUBSCRIBE)).intValue()));
        boolean hasKcat = Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, "kcat")));
        for (String rack : List.of("", "rack3")) {
            readers.add(repeat("java " + rack, () -> consume(nodes, rack)));
            if (hasKcat) {
                readers.add(repeat("kcat " + rack, () -> kcat(nodes, rack)));
            }
        }
        return readers;
    }

    /** @param read returns the number of records up to the end, or {@link #FAILED} */
    private Thread repeat(String reader, Callable<Integer> read) {
        completeReads.put(reader, 0);
        return Thread.ofPlatform().start(() -> {
            try {
                while (!isOver) {
                    int expected = acknowledged;
                    int records = read.call();
                    if (records >= expected) {
                        completeReads.merge(reader, 1, Integer::sum);
                    } else if (records != FAILED) {
                        problems.add(reader + " reached the end after " + records + " of " + expected + " records");
                    }
                    Thread.sleep(500); // leaves some CPU to the nodes
                }
            } catch (Exception | AssertionError e) {
                problems.add(reader + ": " + e);
            }
        });
    }

    /** Reads until the consumer's lag is 0, as a service does that loads its state. */
    private static int consume(ClusterProcesses nodes, String rack) {
        Map<String, Object> config = new HashMap<>(
                Map.of("bootstrap.servers", nodes.bootstrap(), "client.rack", rack, "auto.offset.reset", "earliest"));
        long deadlineNs = System.nanoTime() + READ_TIMEOUT.toNanos();
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(PARTITIONS);
            int records = 0;
            while (System.nanoTime() < deadlineNs) {
                records += consumer.poll(Duration.ofMillis(200)).count();
                if (PARTITIONS.stream().allMatch(it -> consumer.currentLag(it).orElse(1) <= 0)) {
                    return records;
                }
            }
            return FAILED;
        } catch (KafkaException e) {
            return FAILED;
        }
    }

    private static int kcat(ClusterProcesses nodes, String rack) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of("timeout", "-s", "KILL", "" + READ_TIMEOUT.toSeconds()));
        words.addAll(List.of("kcat", "-b", nodes.bootstrap(), "-C", "-t", "t", "-o", "beginning", "-e", "-q"));
        words.addAll(rack.isEmpty() ? List.of() : List.of("-X", "client.rack=" + rack));
        Command.Result result = Command.of(words).run();
        return result.exitCode() == 0
                ? (int) result.output()
                        .lines()
                        .filter(it -> it.endsWith("record"))
                        .count()
                : FAILED;
    }
}
