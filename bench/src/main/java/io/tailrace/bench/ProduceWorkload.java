// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import io.tailrace.protocol.time.SteadyClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Measures the throughput of one producer at full speed. It sends {@code runLength} records to one partition, and then
 * moves on to the next. Optionally one consumer then reads the records back.
 *
 * @param name a short, stable name
 * @param recordBytes the size of each value
 * @param runLength the number of consecutive records per partition; 1 scatters them like a keyed producer
 * @param producer producer settings beyond the bench's defaults
 * @param replicas the replication factor
 * @param topic the topic's settings
 * @param consume whether to read the records back afterwards
 */
record ProduceWorkload(
        String name,
        int partitionCount,
        int recordBytes,
        int recordCount,
        int runLength,
        Map<String, Object> producer,
        int replicas,
        Map<String, String> topic,
        boolean consume)
        implements Workload.OneShot {

    ProduceWorkload(
            String name,
            int partitionCount,
            int recordBytes,
            int recordCount,
            int runLength,
            Map<String, Object> producer,
            Map<String, String> topic,
            boolean consume) {
        this(name, partitionCount, recordBytes, recordCount, runLength, producer, 1, topic, consume);
    }

    @Override
    public int nodes() {
        return replicas;
    }

    private static final int PROGRESS_EVERY = 4096;
    private static final Duration POLL = Duration.ofMillis(500);
    private static final long STALL_MS = 30_000;

    @Override
    public List<Measure> run(Target target, Progress progress) throws Exception {
        String topicName = Clients.createTopic(target, partitionCount, replicas, topic);
        List<Measure> measures = new ArrayList<>();
        try {
            measures.addAll(measure("produce." + name, target, () -> produce(target, topicName, progress)));
            if (consume) {
                measures.addAll(measure("consume." + name, target, () -> consume(target, topicName, progress)));
            }
        } finally {
            Clients.deleteTopic(target, topicName);
        }
        return measures;
    }

    private interface Step {
        void run() throws Exception;
    }

    private List<Measure> measure(String prefix, Target target, Step step) throws Exception {
        QuietDisk.await();
        Optional<ProcessStats> before = target.stats();
        long startNs = System.nanoTime();
        step.run();
        double wallS = (System.nanoTime() - startNs) / 1e9;
        List<Measure> found = new ArrayList<>();
        found.add(new Measure(prefix + ".records_per_s", recordCount / wallS, "rec/s"));
        if (before.isPresent()) {
            ProcessStats after = target.stats().orElseThrow();
            double cpuS = after.cpuS() - before.get().cpuS();
            double busyS = after.busyS() - before.get().busyS();
            double gb = (double) recordCount * recordBytes / 1e9;
            found.add(new Measure(prefix + ".cpu_s_per_gb", cpuS / gb, "s/GB"));
            found.add(new Measure(prefix + ".cpu_s_per_gb_without_jit", busyS / gb, "s/GB"));
            found.add(new Measure(prefix + ".cpu_s_per_mrec", cpuS / (recordCount / 1e6), "s/Mrec"));
            found.add(new Measure(prefix + ".resident", after.residentBytes() / 1048576.0, "MiB"));
        }
        return found;
    }

    void produce(Target target, String topicName, Progress progress) {
        byte[][] values = Payloads.letters(recordBytes);
        AtomicReference<@Nullable Exception> refusal = new AtomicReference<>();
        try (KafkaProducer<byte[], byte[]> client = Clients.producer(target, producer)) {
            for (int i = 0; i < recordCount; i++) {
                int partition = i / runLength % partitionCount;
                var unused = client.send(
                        new ProducerRecord<>(topicName, partition, null, values[i % values.length]),
                        (metadata, error) -> {
                            if (error != null) {
                                refusal.compareAndSet(null, error);
                            }
                        });
                if (i % PROGRESS_EVERY == 0) {
                    progress.at((double) i / recordCount);
                }
            }
            client.flush();
        }
        if (refusal.get() != null) {
            throw new IllegalStateException(target.name() + " refused records", refusal.get());
        }
    }

    private void consume(Target target, String topicName, Progress progress) {
        try (KafkaConsumer<byte[], byte[]> client = Clients.consumer(target, topicName, partitionCount)) {
            long seen = 0;
            long lastMs = SteadyClock.nowMs();
            while (seen < recordCount) {
                ConsumerRecords<byte[], byte[]> records = client.poll(POLL);
                seen += records.count();
                long nowMs = SteadyClock.nowMs();
                if (records.count() > 0) {
                    lastMs = nowMs;
                } else if (nowMs - lastMs > STALL_MS) {
                    throw new IllegalStateException(
                            target.name() + " delivered " + seen + " of " + recordCount + " records");
                }
                progress.at((double) seen / recordCount);
            }
        }
    }
}
