// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Overloads a broker: standard Kafka producers send as fast as they can, with {@code acks=all}. A healthy cluster keeps
 * its throughput and its in-sync replicas, and stores every record that it has acknowledged.
 *
 * @param turnMs how long the producers send to one broker in each round. The measurement continues until all responses
 *     have arrived
 */
record FloodWorkload(long turnMs) implements Workload {

    private static final int PRODUCERS = 12;
    private static final int PARTITIONS = 24;
    private static final int RECORD_BYTES = 100_000;
    private static final Map<String, Object> SETTINGS = Map.of("acks", "all", "buffer.memory", 8L << 20);

    @Override
    public String name() {
        return Suite.FLOOD;
    }

    @Override
    public int rounds() {
        return 12;
    }

    @Override
    public int warmUpRounds() {
        return 6;
    }

    @Override
    public Session open(Target target) throws Exception {
        Map<String, String> settings = new HashMap<>(Suite.retention(16 << 20));
        settings.put("min.insync.replicas", Integer.toString(Math.min(2, target.replicas())));
        return new Flood(target, Clients.createTopic(target, PARTITIONS, target.replicas(), settings), turnMs);
    }

    private static final class Flood implements Session {

        private final Target target;
        private final String topic;
        private final long turnMs;
        private final UsageMeter usage;
        private final Admin admin;
        private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
        private final byte[] value = new byte[RECORD_BYTES];
        private final AtomicLong acknowledged = new AtomicLong();
        private final AtomicLong failed = new AtomicLong();
        private long turnRecords;
        private long acknowledgedAfterNs;
        private long syncedAfterNs;
        private double lowestMbPerS = Double.POSITIVE_INFINITY;
        private int minInSync = Integer.MAX_VALUE;

        Flood(Target target, String topic, long turnMs) throws IOException {
            this.target = target;
            this.topic = topic;
            this.turnMs = turnMs;
            this.usage = new UsageMeter(target, Suite.FLOOD, (long) RECORD_BYTES * target.replicas());
            this.admin = Clients.admin(target);
            new Random(7).nextBytes(value);
            for (int i = 0; i < PRODUCERS; i++) {
                producers.add(Clients.producer(target, SETTINGS));
            }
        }

        @Override
        public void turn(Progress progress) throws Exception {
            long before = acknowledged.get();
            long startNs = System.nanoTime();
            usage.measure(this::flood);
            syncedAfterNs = System.nanoTime() - startNs;
            turnRecords = acknowledged.get() - before;
            if (turnRecords == 0) {
                throw new IOException("flood: " + target.name() + " acknowledged no record in a whole turn");
            }
        }

        private void flood() throws Exception {
            long startNs = System.nanoTime();
            long endNs = startNs + TimeUnit.MILLISECONDS.toNanos(turnMs);
            try (ExecutorService threads = Executors.newFixedThreadPool(PRODUCERS)) {
                List<Future<Long>> ends = producers.stream()
                        .map(producer -> threads.submit(() -> send(producer, endNs)))
                        .toList();
                TimeUnit.NANOSECONDS.sleep(endNs - System.nanoTime());
                minInSync = Math.min(minInSync, minInSync());
                acknowledgedAfterNs = 0;
                for (Future<Long> end : ends) {
                    acknowledgedAfterNs = Math.max(acknowledgedAfterNs, end.get() - startNs);
                }
            }
        }

        /**
         * Sends records until the time {@code endNs}, waits for their responses, and returns the time of the last one.
         * Only the producer's full buffer limits the rate.
         */
        private long send(KafkaProducer<byte[], byte[]> producer, long endNs) {
            int partition = ThreadLocalRandom.current().nextInt(PARTITIONS);
            do {
                var unused = producer.send(
                        new ProducerRecord<>(topic, partition++ % PARTITIONS, null, value),
                        (metadata, error) -> (error == null ? acknowledged : failed).incrementAndGet());
            } while (System.nanoTime() - endNs < 0);
            producer.flush();
            return System.nanoTime();
        }

        private int minInSync() throws Exception {
            return admin.describeTopics(List.of(topic)).allTopicNames().get().values().stream()
                    .flatMap(description -> description.partitions().stream())
                    .mapToInt(partition -> partition.isr().size())
                    .min()
                    .orElseThrow();
        }

        @Override
        public List<Measure> endRound(boolean counts) throws IOException {
            double mbPerS = mbPerS(acknowledgedAfterNs);
            if (counts) {
                lowestMbPerS = Math.min(lowestMbPerS, mbPerS);
            }
            List<Measure> measures = new ArrayList<>(usage.endRound(turnRecords, counts));
            measures.add(new Measure("flood.acknowledged", mbPerS, "MB/s"));
            measures.add(new Measure("flood.synced", mbPerS(syncedAfterNs), "MB/s"));
            return measures;
        }

        private double mbPerS(long elapsedNs) {
            return turnRecords * RECORD_BYTES * 1e3 / elapsedNs;
        }

        @Override
        public List<Measure> totals() throws Exception {
            // The log may have more records than were acknowledged, because a failed send may still have been stored.
            long stored = Clients.sumOfOffsets(target, topic, PARTITIONS, OffsetSpec.latest());
            if (stored < acknowledged.get() || stored > acknowledged.get() + failed.get()) {
                throw new IOException("flood: " + target.name() + " acknowledged " + acknowledged
                        + " records and failed " + failed + ", but stored " + stored);
            }
            List<Measure> measures = new ArrayList<>(usage.totals());
            measures.add(new Measure("flood.all.lowest", lowestMbPerS, "MB/s"));
            measures.add(new Measure("flood.all.min_in_sync", minInSync, "count"));
            measures.add(new Measure("flood.all.failed", failed.doubleValue(), "count"));
            return measures;
        }

        @Override
        public void close() throws Exception {
            producers.forEach(producer -> producer.close(Duration.ZERO));
            admin.close();
            Clients.deleteTopic(target, topic);
        }
    }
}
