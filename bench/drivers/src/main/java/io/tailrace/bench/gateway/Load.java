// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Produces records at a constant rate on its own thread, and cycles through the keys. Latencies count from the time at
 * which a record was scheduled to be sent.
 */
final class Load implements AutoCloseable {

    private static final long MAX_LATENCY_NS = 120_000_000_000L;

    private final KafkaProducer<byte[], byte[]> producer;
    private final Shape shape;
    private final String topic;
    private final Thread thread;
    private final AtomicLong written = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final Histogram acks = new ConcurrentHistogram(MAX_LATENCY_NS, 3);
    private volatile boolean stopping;
    private volatile long sent;

    /**
     * The size, keys and rate of the records.
     *
     * @param keyCount record n has key n modulo this; 0 for records without a key
     * @param ratePerS the records per second
     * @param lingerMs the producer's {@code linger.ms}
     */
    record Shape(int recordBytes, int keyCount, double ratePerS, int lingerMs) {}

    Load(String bootstrap, String topic, Shape shape) {
        this.topic = topic;
        this.shape = shape;
        this.producer = new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        bootstrap,
                        "acks",
                        "all",
                        "linger.ms",
                        shape.lingerMs,
                        "buffer.memory",
                        64L << 20),
                new ByteArraySerializer(),
                new ByteArraySerializer());
        this.thread = Thread.ofPlatform().name("bench-load").start(this::run);
    }

    static byte[] key(int number) {
        return ("k" + number).getBytes(StandardCharsets.US_ASCII);
    }

    private void run() {
        long startNs = System.nanoTime();
        for (long n = 0; !stopping; n++) {
            long dueNs = startNs + (long) (n * 1e9 / shape.ratePerS);
            for (long waitNs = dueNs - System.nanoTime(); waitNs > 0 && !stopping; waitNs = dueNs - System.nanoTime()) {
                LockSupport.parkNanos(waitNs);
            }
            byte[] key = shape.keyCount == 0 ? null : key((int) (n % shape.keyCount));
            long number = shape.keyCount == 0 ? n : n / shape.keyCount;
            var unused = producer.send(
                    new ProducerRecord<>(topic, key, Mark.value(shape.recordBytes, dueNs, number)),
                    (metadata, error) -> acknowledged(dueNs, error == null));
            sent = n + 1;
        }
    }

    private void acknowledged(long dueNs, boolean taken) {
        if (taken) {
            written.incrementAndGet();
            acks.recordValue(Math.clamp(System.nanoTime() - dueNs, 0, MAX_LATENCY_NS));
        } else {
            failed.incrementAndGet();
        }
    }

    /** Returns the number of records that are acknowledged so far. */
    long written() {
        return written.get();
    }

    /** Returns the latencies from each record's scheduled send time to its acknowledgement. */
    Histogram acks() {
        return acks;
    }

    /** Stops producing, waits for the outstanding acknowledgements, and returns the total number of records sent. */
    long finish() throws InterruptedException {
        stopping = true;
        thread.join();
        producer.flush();
        if (failed.get() > 0) {
            throw new IllegalStateException(failed + " records were refused");
        }
        return sent;
    }

    @Override
    public void close() {
        stopping = true;
        producer.close();
    }
}
