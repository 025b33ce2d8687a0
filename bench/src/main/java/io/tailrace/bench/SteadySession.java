// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link SteadyWorkload} against one broker. Its clients stay connected for all rounds.
 *
 * <p>The load is open-loop: record {@code n} is due at {@code start + n / rate}, and its latency counts from that time,
 * not from the actual send. So a stall of the broker shows in the latency of every record that it delayed, which avoids
 * coordinated omission.
 */
final class SteadySession implements Workload.Session {

    private static final long DRAIN_TIMEOUT_S = 120;
    private static final Duration POLL = Duration.ofMillis(500);
    private static final long BUFFER_BYTES = 64L << 20;

    private final SteadyWorkload workload;
    private final SteadyWorkload.Load load;
    private final Target target;
    private final String topic;
    private final @Nullable Backlog backlog;
    private final UsageMeter usage;
    private final Cleanup cleanup = new Cleanup();
    private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    private final Random random = new Random(7);
    private final Latencies acks = new Latencies();
    private final Latencies deliveries = new Latencies();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong delivered = new AtomicLong();
    private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
    private long sent;
    private volatile long leadInEndNs;
    private volatile boolean closed;

    SteadySession(SteadyWorkload workload, Target target) throws Exception {
        this.workload = workload;
        this.load = workload.load();
        this.target = target;
        int replicas = workload.replicas() == SteadyWorkload.ALL_NODES ? target.replicas() : workload.replicas();
        this.usage = new UsageMeter(target, workload.name(), (long) load.recordBytes() * replicas);
        this.topic = Clients.createTopic(target, load.partitions(), replicas, workload.topic());
        this.backlog = workload.backlogMb() == 0 ? null : Backlog.write(target, workload.backlogMb());
        cleanup.add(() -> Clients.deleteTopic(target, topic));
        if (backlog != null) {
            cleanup.add(backlog::delete);
        }
        connect();
    }

    private void connect() {
        Map<String, Object> settings =
                Map.of("acks", "all", "linger.ms", load.lingerMs(), "buffer.memory", BUFFER_BYTES / load.producers());
        for (int i = 0; i < load.producers(); i++) {
            KafkaProducer<byte[], byte[]> producer = Clients.producer(target, settings);
            cleanup.add(() -> producer.close(Duration.ZERO));
            producer.partitionsFor(topic);
            producers.add(producer);
        }
        for (int i = 0; i < load.consumers(); i++) {
            cleanup.add(Thread.ofPlatform().name("bench-consumer").daemon().start(this::consume)::join);
        }
    }

    private void consume() {
        try (KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(target, topic, load.partitions())) {
            while (!closed) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
                long nowNs = System.nanoTime();
                for (ConsumerRecord<byte[], byte[]> record : records) {
                    record(deliveries, ByteBuffer.wrap(record.value()).getLong(), nowNs);
                }
                delivered.addAndGet(records.count());
            }
        } catch (RuntimeException e) {
            failure.compareAndSet(null, e);
        }
    }

    private void record(Latencies latencies, long dueNs, long nowNs) {
        if (dueNs - leadInEndNs >= 0) {
            latencies.record(nowNs - dueNs);
        }
    }

    @Override
    public void turn(Progress progress) throws Exception {
        target.checkAlive();
        UsageMeter.Turn turn = () -> {
            produce(progress);
            drain();
        };
        if (backlog == null) {
            usage.measure(turn);
        } else {
            backlog.evict();
            usage.measure(() -> backlog.replayDuring(turn));
        }
    }

    private void produce(Progress progress) {
        SteadyWorkload.Pace pace = workload.pace();
        // The two buffers can be reused, because the producer copies key and value before send() returns.
        ByteBuffer key = ByteBuffer.allocate(Integer.BYTES);
        ByteBuffer value = ByteBuffer.allocate(load.recordBytes());
        random.nextBytes(value.array());
        long count = pace.recordsPerTurn();
        long startNs = System.nanoTime();
        leadInEndNs = startNs + TimeUnit.SECONDS.toNanos(pace.leadInS());
        for (long n = 0; n < count && failure.get() == null; n++) {
            long dueNs = startNs + (long) (n * 1e9 / pace.ratePerS());
            for (long waitNs = dueNs - System.nanoTime(); waitNs > 0; waitNs = dueNs - System.nanoTime()) {
                LockSupport.parkNanos(waitNs);
            }
            send(
                    load.keyed() ? key.putInt(0, random.nextInt()).array() : null,
                    value.putLong(0, dueNs).array(),
                    dueNs);
            if (n % 256 == 0) {
                progress.at((double) n / count);
            }
        }
    }

    private void send(byte @Nullable [] key, byte[] value, long dueNs) {
        KafkaProducer<byte[], byte[]> producer = producers.get((int) (sent++ % producers.size()));
        var unused = producer.send(new ProducerRecord<>(topic, key, value), (metadata, error) -> {
            if (error == null) {
                record(acks, dueNs, System.nanoTime());
                acknowledged.incrementAndGet();
            } else {
                failure.compareAndSet(null, error);
            }
        });
    }

    /** Waits until every record has been acknowledged to its producer and received by every consumer. */
    private void drain() throws IOException, InterruptedException {
        long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(DRAIN_TIMEOUT_S);
        for (int polls = 1; acknowledged.get() < sent || delivered.get() < sent * load.consumers(); polls++) {
            if (polls % 500 == 0) {
                target.checkAlive();
            }
            Exception cause = failure.get();
            if (cause != null || System.nanoTime() > deadlineNs) {
                throw new IOException(
                        workload.name() + ": " + target.name() + " acknowledged " + acknowledged + " of " + sent
                                + " records, and delivered " + delivered.get() / load.consumers()
                                + (cause == null ? " within " + DRAIN_TIMEOUT_S + " s" : ": " + cause),
                        cause);
            }
            Thread.sleep(2);
        }
    }

    @Override
    public List<Measure> endRound(boolean counts) throws IOException {
        String name = workload.name();
        List<Measure> measures = new ArrayList<>(acks.endRound(name + ".ack", counts));
        measures.addAll(deliveries.endRound(name + ".delivery", counts));
        measures.addAll(usage.endRound(workload.pace().recordsPerTurn(), counts));
        if (backlog != null) {
            measures.add(new Measure(name + ".replayed", backlog.mbPerS(), "MB/s"));
        }
        return measures;
    }

    @Override
    public List<Measure> totals() throws Exception {
        String prefix = workload.name() + ".all";
        List<Measure> measures = new ArrayList<>(acks.totals(prefix + ".ack"));
        measures.addAll(deliveries.totals(prefix + ".delivery"));
        measures.addAll(usage.totals());
        if (workload.topic().containsKey("retention.bytes")) {
            long deleted = Clients.sumOfOffsets(target, topic, load.partitions(), OffsetSpec.earliest());
            measures.add(new Measure(prefix + ".deleted", 100.0 * deleted / sent, "%"));
        }
        return measures;
    }

    @Override
    public void close() throws IOException {
        closed = true;
        cleanup.close();
    }
}
