// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.StockClients;
import io.tailrace.support.Cable;
import io.tailrace.support.KafkaCluster;
import io.tailrace.support.TestOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Switches from Apache Kafka to three nodes while producers and groups of Java and librdkafka, and Kafka Streams, run. They keep their address, and are not restarted. Prints the pauses: {@code
 * -Dtailrace.full=true -Dtailrace.quiet.ms=200}.
 */
@Tag("kafka-peer")
@Timeout(1200)
final class MirrorCutoverIT {
    private static final int CUTOVERS = TestOptions.size(3, 20);
    private static final String QUIET_MS = System.getProperty("tailrace.quiet.ms", "200");
    private static final String GUARANTEE = System.getProperty("tailrace.streams.guarantee", "at_least_once");
    private static final int PARTITIONS = 3;
    private static final int RECORDS_PER_SIDE = 1_000;
    private static final int RECORDS_PER_POLL = 100;

    @TempDir
    Path dir;

    @Test
    void runningClientsLoseAndRepeatNothing() throws Exception {
        try (Cable old = new Cable();
                KafkaCluster kafka = new KafkaCluster(dir.resolve("kafka"), 1);
                ClusterProcesses nodes = new ClusterProcesses(dir, 3);
                MirrorClients source = new MirrorClients(kafka.bootstrap());
                MirrorClients target = new MirrorClients(nodes.bootstrap());
                ClientProgram librdkafka = ClientProgram.librdkafka(dir);
                ClientProgram streams = ClientProgram.streams(dir);
                ExecutorService threads = Executors.newCachedThreadPool()) {
            kafka.start("advertised.listeners=PLAINTEXT://" + kafka.address(1) + ",CLIENTS://" + old.address());
            for (int node = 1; node <= 3; node++) {
                nodes.start(node, "group.initial.rebalance.delay.ms", "0");
            }
            nodes.eventually(() ->
                    assertThat(target.admin.describeCluster().nodes().get()).hasSize(3));
            for (int round = 0; round < CUTOVERS; round++) {
                String topic = "load-" + round;
                for (String suffix : List.of("", "-c", "-counts")) {
                    source.topic(topic + suffix, PARTITIONS);
                }
                old.cut();
                old.leadTo(kafka.clientsPort(1));
                librdkafka.ask("start " + old.address() + " " + topic + "-c");
                streams.ask("start " + old.address() + " " + topic + " " + GUARANTEE);
                Traffic traffic = new Traffic(topic, old.address());
                Future<?> writing = threads.submit(traffic::write);
                Future<?> reading = threads.submit(traffic::read);
                long commandMs;
                try {
                    streams.awaitMore(RECORDS_PER_SIDE);
                    librdkafka.awaitSeen(RECORDS_PER_SIDE);
                    nodes.eventually(() -> target.mirror(source.address, "--topics", topic + "(-.*)?"));
                    traffic.awaitMore();
                    old.cut();
                    long cutNs = System.nanoTime();
                    eventually(() -> target.mirror("switch", "--quiet-ms", QUIET_MS));
                    commandMs = (System.nanoTime() - cutNs) / 1_000_000;
                    old.leadTo(Integer.parseInt(nodes.address(1).split(":")[1]));
                    int before = traffic.sent;
                    traffic.awaitMore();
                    librdkafka.awaitMore(RECORDS_PER_SIDE);
                    streams.awaitSeen(before + RECORDS_PER_SIDE);
                    traffic.writes = false;
                    writing.get();
                    eventually(() -> assertThat(traffic.seen).hasSize(traffic.sent));
                } finally {
                    traffic.writes = false;
                    traffic.reads = false;
                }
                reading.get();
                streams.awaitSeen(traffic.sent);
                String streamsMs = streams.ask("stop");
                // Sent, read, read again, and the pauses of producer and consumer.
                List<Integer> python = Stream.of(librdkafka.ask("stop").split(" "))
                        .map(Integer::valueOf)
                        .toList();
                System.out.printf(
                        "cutover %d: command %d ms; pauses of producer and consumer in ms: Java %d %d, librdkafka %d %d; Streams %s %s; records: %d %d%n",
                        round,
                        commandMs,
                        traffic.acknowledged.longestMs(),
                        traffic.polled.longestMs(),
                        python.get(3),
                        python.get(4),
                        GUARANTEE,
                        streamsMs,
                        traffic.sent,
                        python.get(0));
                assertThat(traffic.repeated).as("read again by Java").isZero();
                assertThat(python)
                        .as("sent, read and read again by librdkafka")
                        .startsWith(python.get(0), python.get(0), 0);
                assertComplete(topic, traffic.sent, source, target);
                assertComplete(topic + "-c", python.get(0), source, target);
                assertCounted(topic, traffic.sent, target);
            }
        }
    }

    /** Each partition has one key. Its counts rise by one, from 1 to the number of its records. */
    private static void assertCounted(String topic, int sent, MirrorClients target) {
        List<Integer> counts = IntStream.range(0, PARTITIONS)
                .mapToObj(index -> target.read(new TopicPartition(topic + "-counts", index)))
                .flatMap(List::stream)
                .map(record -> Integer.valueOf(record.split("=")[1]))
                .sorted()
                .toList();
        assertThat(counts)
                .as("the output of Streams")
                .isEqualTo(IntStream.range(0, sent)
                        .mapToObj(it -> it / PARTITIONS + 1)
                        .toList());
    }

    private static void assertComplete(String topic, int sent, MirrorClients source, MirrorClients target) {
        for (int index = 0; index < PARTITIONS; index++) {
            TopicPartition partition = new TopicPartition(topic, index);
            List<String> expected = IntStream.iterate(index, it -> it < sent, it -> it + PARTITIONS)
                    .mapToObj(it -> it / PARTITIONS + "=" + it)
                    .toList();
            assertThat(target.read(partition)).isEqualTo(expected);
            assertThat(expected).startsWith(source.read(partition).toArray(String[]::new));
        }
    }

    /** The longest time between two events. */
    private static final class Pauses {
        private long lastNs;
        private long longestNs;

        synchronized void event() {
            long nowNs = System.nanoTime();
            longestNs = lastNs == 0 ? 0 : Math.max(longestNs, nowNs - lastNs);
            lastNs = nowNs;
        }

        synchronized long longestMs() {
            return longestNs / 1_000_000;
        }
    }

    /** A producer of about 1,000 numbered records a second, and a member of a group that commits after each poll. Both have default timeouts. */
    private static final class Traffic {
        final Pauses acknowledged = new Pauses();
        final Pauses polled = new Pauses();
        final Set<String> seen = ConcurrentHashMap.newKeySet();
        volatile boolean writes = true;
        volatile boolean reads = true;
        volatile int sent;
        volatile int repeated;

        private final String topic;
        private final String address;

        Traffic(String topic, String address) {
            this.topic = topic;
            this.address = address;
        }

        void awaitMore() {
            int wanted = sent + RECORDS_PER_SIDE;
            eventually(() -> assertThat(seen.size()).isGreaterThanOrEqualTo(wanted));
        }

        /** A new producer writes the last records. */
        void write() {
            try (KafkaProducer<String, String> producer = producer()) {
                for (int number = 0; writes; sent = ++number) {
                    var unused = producer.send(record(number), (stored, failure) -> acknowledged.event());
                    LockSupport.parkNanos(1_000_000);
                }
            }
            try (KafkaProducer<String, String> producer = producer()) {
                for (int number = sent, end = number + RECORDS_PER_SIDE; number < end; sent = ++number) {
                    var unused = producer.send(record(number));
                }
            }
        }

        private KafkaProducer<String, String> producer() {
            return StockClients.at(address).stringProducer();
        }

        private ProducerRecord<String, String> record(int number) {
            return new ProducerRecord<>(
                    topic, number % PARTITIONS, "key" + number % PARTITIONS, Integer.toString(number));
        }

        void read() {
            Map<String, Object> config = Map.of(
                    "bootstrap.servers",
                    address,
                    "group.id",
                    topic,
                    "enable.auto.commit",
                    false,
                    "auto.offset.reset",
                    "earliest",
                    "max.poll.records",
                    RECORDS_PER_POLL);
            try (KafkaConsumer<String, String> consumer =
                    new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(topic));
                int again = 0;
                while (reads) {
                    ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
                    for (ConsumerRecord<String, String> record : records) {
                        again += seen.add(record.value()) ? 0 : 1;
                    }
                    repeated = again;
                    if (!records.isEmpty()) {
                        polled.event();
                        consumer.commitSync();
                    }
                }
            }
        }
    }
}
