// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/**
 * A topic that is filled in advance, and that a consumer replays from disk at full speed while another workload is
 * measured.
 */
final class Backlog {

    private static final int PARTITIONS = 12;
    private static final int RECORD_BYTES = 10_000;
    private static final int RECORDS_PER_BATCH = 25;
    private static final Duration POLL = Duration.ofMillis(20);

    private final Target target;
    private final String topic;
    private final int recordCount;
    private volatile boolean replaying;
    private double mbPerS;

    private Backlog(Target target, String topic, int recordCount) {
        this.target = target;
        this.topic = topic;
        this.recordCount = recordCount;
    }

    /**
     * Returns true if the benchmark can drop the broker's files from the page cache, which needs Linux and a known data
     * directory.
     */
    static boolean canEvict(Target target) {
        return !target.folders().isEmpty() && System.getProperty("os.name").equals("Linux");
    }

    static Backlog write(Target target, int megabytes) throws Exception {
        int count = megabytes * (1_000_000 / RECORD_BYTES);
        String topic = Clients.createTopic(target, PARTITIONS, Map.of());
        Map<String, Object> producer = Map.of("batch.size", 256 << 10);
        new ProduceWorkload("backlog", PARTITIONS, RECORD_BYTES, count, RECORDS_PER_BATCH, producer, Map.of(), false)
                .produce(target, topic, Progress.silent());
        QuietDisk.sync();
        return new Backlog(target, topic, count);
    }

    /**
     * Drops the topic's files from the page cache, so that the next replay reads from disk. The files are found by the
     * topic's name, which both Tailrace and Kafka use in a partition's directory name.
     */
    void evict() throws IOException, InterruptedException {
        for (Path folder : target.folders()) {
            String script = "find \"$0\" -ignore_readdir_race -path \"*/$1-*\" -type f"
                    + " -exec dd if={} iflag=nocache count=0 status=none ';'";
            Programs.run("sh", "-c", script, folder.toString(), topic);
        }
    }

    /**
     * Runs the given load, and meanwhile reads the topic from its beginning on another thread. Reading stops when the
     * load has finished or the topic ends.
     */
    void replayDuring(UsageMeter.Turn turn) throws Exception {
        try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
            replaying = true;
            Future<Double> rate = thread.submit(this::replay);
            try {
                turn.run();
            } finally {
                replaying = false;
            }
            mbPerS = rate.get();
        }
    }

    private double replay() {
        try (KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(target, topic, PARTITIONS)) {
            long startNs = System.nanoTime();
            long records = 0;
            while (replaying && records < recordCount) {
                records += consumer.poll(POLL).count();
            }
            return records * RECORD_BYTES * 1e3 / (System.nanoTime() - startNs);
        }
    }

    /** Returns the read throughput of the last replay, in MB/s. */
    double mbPerS() {
        return mbPerS;
    }

    void delete() throws Exception {
        Clients.deleteTopic(target, topic);
    }
}
