// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import static io.tailrace.broker.mirror.MirrorClients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.ClusterProcesses;
import io.tailrace.broker.FreePorts;
import io.tailrace.broker.conversation.KafkaProcess;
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
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Switches from Apache Kafka to three nodes while a stock producer and a group run. They keep their address, and are not restarted. Prints the pauses: {@code
 * -Dtailrace.cutovers=20 -Dtailrace.quiet.ms=200}.
 */
@Tag("kafka-peer")
final class MirrorCutoverIT {
    private static final int CUTOVERS = Integer.getInteger("tailrace.cutovers", 3);
    private static final String QUIET_MS = System.getProperty("tailrace.quiet.ms", "200");
    private static final int PARTITIONS = 3;
    private static final int RECORDS_PER_SIDE = 1_000;
    private static final int RECORDS_PER_POLL = 100;

    @TempDir
    Path dir;

    @Test
    void runningClientsLoseAndRepeatNothing() throws Exception {
        int direct = FreePorts.inARow(3);
        try (OldAddress old = new OldAddress();
                KafkaProcess kafka = KafkaProcess.start(
                        dir.resolve("kafka"),
                        direct,
                        direct + 1,
                        "listeners",
                        "PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d,CLIENTS://127.0.0.1:%d"
                                .formatted(direct, direct + 1, direct + 2),
                        "advertised.listeners",
                        "PLAINTEXT://127.0.0.1:" + direct + ",CLIENTS://" + old.address(),
                        "listener.security.protocol.map",
                        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,CLIENTS:PLAINTEXT");
                ClusterProcesses nodes = new ClusterProcesses(dir, 3);
                MirrorClients source = new MirrorClients("127.0.0.1:" + kafka.port());
                MirrorClients target = new MirrorClients(nodes.bootstrap());
                ExecutorService threads = Executors.newCachedThreadPool()) {
            for (int node = 1; node <= 3; node++) {
                nodes.start(node, "group.initial.rebalance.delay.ms", "0");
            }
            nodes.eventually(() ->
                    assertThat(target.admin.describeCluster().nodes().get()).hasSize(3));
            for (int round = 0; round < CUTOVERS; round++) {
                String topic = "load-" + round;
                source.topic(topic, PARTITIONS);
                nodes.eventually(() -> target.mirror(source.address));
                old.cut();
                old.leadTo(direct + 2);
                Traffic traffic = new Traffic(topic, old.address());
                Future<?> writing = threads.submit(traffic::write);
                Future<?> reading = threads.submit(traffic::read);
                try {
                    traffic.awaitMore();
                    old.cut();
                    long cutNs = System.nanoTime();
                    eventually(() -> target.mirror("switch", topic, "--quiet-ms", QUIET_MS));
                    long commandMs = (System.nanoTime() - cutNs) / 1_000_000;
                    old.leadTo(Integer.parseInt(nodes.address(1).split(":")[1]));
                    traffic.awaitMore();
                    traffic.writes = false;
                    writing.get();
                    eventually(() -> assertThat(traffic.seen).hasSize(traffic.sent));
                    System.out.printf(
                            "cutover %d: command %d ms, producer paused %d ms, consumer paused %d ms, %d records, %d uncommitted ones read again%n",
                            round,
                            commandMs,
                            traffic.acknowledged.longestMs(),
                            traffic.polled.longestMs(),
                            traffic.sent,
                            traffic.repeated);
                } finally {
                    traffic.writes = false;
                    traffic.reads = false;
                }
                reading.get();
                assertThat(traffic.repeated)
                        .as("only the last poll lacks its commit")
                        .isLessThanOrEqualTo(RECORDS_PER_POLL);
                assertComplete(topic, traffic.sent, source, target);
            }
        }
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

        void write() {
            try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                    Map.of("bootstrap.servers", address), new StringSerializer(), new StringSerializer())) {
                for (int number = 0; writes; sent = ++number) {
                    var unused = producer.send(
                            new ProducerRecord<>(topic, number % PARTITIONS, null, Integer.toString(number)),
                            (stored, failure) -> acknowledged.event());
                    LockSupport.parkNanos(1_000_000);
                }
            }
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
                        commit(consumer);
                    }
                }
            }
        }

        private static void commit(KafkaConsumer<String, String> consumer) {
            try {
                consumer.commitSync();
            } catch (CommitFailedException | RebalanceInProgressException unknownMember) {
                // The new cluster does not know the member, which joins with the next poll.
            }
        }
    }
}
