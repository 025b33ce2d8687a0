// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.relay;

import io.tailrace.support.Command;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares a relay with HAProxy that routes by TLS name straight to the right node. Every connection of the other side goes
 * through HAProxy to a wrong node. Both sides use one cluster of three nodes, and take turns of a second.
 */
@EnabledIfSystemProperty(named = "tailrace.relay.rounds", matches = "\\d+")
@Timeout(3600)
final class RelayBenchmarkIT {

    private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int PARTITIONS = 3;

    @Test
    void printsLatencyAndRate(@TempDir Path dir) throws Exception {
        try (BalancedCluster cluster = new BalancedCluster(dir, true);
                Admin admin = cluster.nodes.admin(1, 2, 3)) {
            cluster.start(1, 2, 3);
            cluster.awaitNodes(admin, 3);
            admin.createTopics(List.of(new NewTopic("bench", PARTITIONS, (short) 3)))
                    .all()
                    .get();
            System.out.println(Command.of(
                            Command.jdkTool("java"),
                            "-Djdk.net.hosts.file=" + cluster.hosts(),
                            "-cp",
                            System.getProperty("java.class.path"),
                            Client.class.getName(),
                            cluster.routed(),
                            cluster.byName(),
                            cluster.authority().toString(),
                            System.getProperty("tailrace.relay.rounds"))
                    .timeout(Duration.ofHours(1))
                    .run()
                    .assertSuccess());
        }
    }

    /** Runs in a JVM of its own, which resolves the cluster's names. */
    static final class Client {

        private interface Turn {
            double run(KafkaProducer<byte[], byte[]> producer) throws Exception;
        }

        public static void main(String[] arguments) throws Exception {
            int rounds = Integer.parseInt(arguments[3]);
            for (boolean quiet : List.of(true, false)) {
                try (KafkaProducer<byte[], byte[]> routed = producer(arguments[0], arguments[2], quiet);
                        KafkaProducer<byte[], byte[]> relayed = producer(arguments[1], arguments[2], quiet)) {
                    Turn turn = quiet ? Client::latencyMs : Client::megabytesPerSecond;
                    List<Double> anchor = new ArrayList<>();
                    List<Double> relay = new ArrayList<>();
                    for (int i = 0; i < 4 * rounds; i++) {
                        boolean isAnchor = i % 4 == 0 || i % 4 == 3;
                        (isAnchor ? anchor : relay).add(turn.run(isAnchor ? routed : relayed));
                    }
                    // The first half warms up.
                    List<Double> pairs = IntStream.range(rounds, 2 * rounds)
                            .mapToObj(i -> quiet ? relay.get(i) - anchor.get(i) : relay.get(i) / anchor.get(i))
                            .toList();
                    System.out.printf(
                            "%s: routed %.3f, relayed %.3f, %s %.3f (rounds from %.3f to %.3f)%n",
                            quiet ? "p50 of an acknowledgement, ms" : "highest rate, MB/s",
                            median(anchor.subList(rounds, 2 * rounds)),
                            median(relay.subList(rounds, 2 * rounds)),
                            quiet ? "difference" : "ratio",
                            median(pairs),
                            Collections.min(pairs),
                            Collections.max(pairs));
                }
            }
        }

        private static KafkaProducer<byte[], byte[]> producer(String address, String authority, boolean quiet) {
            return new KafkaProducer<>(
                    Map.of(
                            "bootstrap.servers",
                            address,
                            "security.protocol",
                            "SSL",
                            "ssl.truststore.type",
                            "PEM",
                            "ssl.truststore.location",
                            authority,
                            "linger.ms",
                            quiet ? 0 : 5,
                            "batch.size",
                            quiet ? 16_384 : 262_144,
                            "buffer.memory",
                            8L << 20),
                    new ByteArraySerializer(),
                    new ByteArraySerializer());
        }

        /** Sends up to 500 records of 500 bytes a second, one at a time. */
        private static double latencyMs(KafkaProducer<byte[], byte[]> producer) throws Exception {
            List<Double> samples = new ArrayList<>();
            for (long start = System.nanoTime(); System.nanoTime() - start < TURN_NANOS; ) {
                long sent = System.nanoTime();
                producer.send(new ProducerRecord<>("bench", samples.size() % PARTITIONS, null, new byte[500]))
                        .get();
                samples.add((System.nanoTime() - sent) / 1e6);
                LockSupport.parkNanos(sent + 2_000_000 - System.nanoTime());
            }
            return median(samples);
        }

        private static double megabytesPerSecond(KafkaProducer<byte[], byte[]> producer) throws Exception {
            byte[] value = new byte[1_000];
            List<Future<?>> sent = new ArrayList<>();
            long start = System.nanoTime();
            while (System.nanoTime() - start < TURN_NANOS) {
                sent.add(producer.send(new ProducerRecord<>("bench", sent.size() % PARTITIONS, null, value)));
            }
            for (Future<?> it : sent) {
                it.get();
            }
            return 1e3 * sent.size() * value.length / (System.nanoTime() - start);
        }

        private static double median(List<Double> values) {
            return values.stream().sorted().toList().get(values.size() / 2);
        }
    }
}
