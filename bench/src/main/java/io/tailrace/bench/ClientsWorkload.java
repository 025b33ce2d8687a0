// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * Compares the reactive client with kafka-clients, tuned and with its defaults: rate, CPU and allocation per record,
 * acknowledgement latency, and the cost of idle group members. All run in this process, in changing order. CPU time
 * includes garbage collection but not JIT compilation.
 */
final class ClientsWorkload implements Workload.OneShot {

    private static final int PARTITIONS = 3;
    private static final int RECORD_BYTES = 100;
    private static final int LARGE_RECORD_BYTES = 1_000;
    private static final int PACED_PER_MS = 20;
    private static final int MEMBERS = 100;
    private static final int PAUSE_MS = 3;
    private static final int SETTLE_MS = 5_000;
    private static final long MAX_LATENCY_NS = 60_000_000_000L;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    enum Contestant {
        TAILRACE,
        KAFKA,
        KAFKA_DEFAULTS;

        static List<Contestant> inOrderOf(int round) {
            return Arrays.stream(BenchRounds.order(values().length, round))
                    .mapToObj(side -> values()[side])
                    .toList();
        }

        RecordClient start(Target target) {
            return this == TAILRACE ? new ReactiveRecordClient(target) : new KafkaRecordClient(target, this == KAFKA);
        }
    }

    interface Work {
        void run() throws Exception;
    }

    private final int records;
    private final int idleMs;
    private int round;

    ClientsWorkload(int records, int idleMs) {
        this.records = records;
        this.idleMs = idleMs;
    }

    @Override
    public String name() {
        return "clients";
    }

    @Override
    public boolean wantsWarmBroker() {
        return false;
    }

    @Override
    public List<Measure> run(Target target, Progress progress) throws Exception {
        List<Contestant> turns = Contestant.inOrderOf(round);
        if (round++ == 0) {
            for (Contestant contestant : turns) {
                records(contestant, target);
            }
        }
        List<Measure> found = new ArrayList<>();
        int steps = 0;
        for (Contestant contestant : turns) {
            found.addAll(records(contestant, target));
            progress.at(++steps / (2.0 * turns.size()));
        }
        for (Contestant contestant : turns) {
            found.addAll(members(contestant, target));
            progress.at(++steps / (2.0 * turns.size()));
        }
        found.sort((one, other) -> one.name().compareTo(other.name()));
        return found;
    }

    private List<Measure> records(Contestant contestant, Target target) throws Exception {
        List<Measure> found = new ArrayList<>();
        String topic = Clients.createTopic(target, PARTITIONS, Map.of());
        String largeTopic = Clients.createTopic(target, PARTITIONS, Map.of());
        byte[] value = new byte[RECORD_BYTES];
        int large = Math.max(1, records / 4);
        int paced = Math.max(1, records / 20);
        try (RecordClient client = contestant.start(target)) {
            write(client, topic, 1, value); // to connect, which a service does only once
            cost(found, "write", contestant, records, () -> write(client, topic, records, value));
            cost(found, "read", contestant, records, () -> client.read(topic, records));
            cost(found, "join", contestant, records, () -> client.readAsMember(topic, records));
            cost(
                    found,
                    "write_1k",
                    contestant,
                    large,
                    () -> write(client, largeTopic, large, new byte[LARGE_RECORD_BYTES]));
            cost(found, "read_1k", contestant, large, () -> client.read(largeTopic, large));
            cost(found, "paced", contestant, paced, () -> writePaced(client, topic, paced, value));
            Histogram confirmed = new Histogram(MAX_LATENCY_NS, 3);
            for (int i = 0; i < records / 1_000; i++) {
                TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
                long beginNs = System.nanoTime();
                client.writeOne(topic, value);
                confirmed.recordValue(System.nanoTime() - beginNs);
            }
            found.add(measure("confirmed.p50", contestant, confirmed.getValueAtPercentile(50) / 1e6, "ms"));
            found.add(measure("confirmed.p99", contestant, confirmed.getValueAtPercentile(99) / 1e6, "ms"));
        } finally {
            Clients.deleteTopic(target, largeTopic);
            Clients.deleteTopic(target, topic);
        }
        return found;
    }

    private static void write(RecordClient client, String topic, int records, byte[] value) throws Exception {
        for (int i = 0; i < records; i++) {
            client.send(new ProducerRecord<>(topic, value), () -> {});
        }
        client.flush();
    }

    private static void writePaced(RecordClient client, String topic, int records, byte[] value) throws Exception {
        long beginNs = System.nanoTime();
        for (int i = 0; i < records; i++) {
            if (i % PACED_PER_MS == 0) {
                LockSupport.parkNanos(beginNs + TimeUnit.MILLISECONDS.toNanos(i / PACED_PER_MS) - System.nanoTime());
            }
            client.send(new ProducerRecord<>(topic, value), () -> {});
        }
        client.flush();
    }

    static void cost(List<Measure> found, String what, Contestant contestant, int records, Work work) throws Exception {
        double cpuS = own().busyS();
        long bytes = THREADS.getTotalThreadAllocatedBytes();
        long beginNs = System.nanoTime();
        work.run();
        found.add(measure(what + ".rate", contestant, records * 1e9 / (System.nanoTime() - beginNs), "rec/s"));
        found.add(measure(what + ".cpu", contestant, (own().busyS() - cpuS) * 1e6 / records, "us/record"));
        found.add(measure(
                what + ".allocated",
                contestant,
                (double) (THREADS.getTotalThreadAllocatedBytes() - bytes) / records,
                "B/record"));
    }

    private List<Measure> members(Contestant contestant, Target target) throws Exception {
        String topic = Clients.createTopic(target, MEMBERS, Map.of());
        int threads = THREADS.getThreadCount();
        long heap = liveHeapBytes();
        try (RecordClient client = contestant.start(target)) {
            client.join(topic, MEMBERS);
            TimeUnit.MILLISECONDS.sleep(SETTLE_MS);
            double cpuS = own().busyS();
            TimeUnit.MILLISECONDS.sleep(idleMs);
            double idleS = own().busyS() - cpuS;
            return List.of(
                    measure("members_" + MEMBERS + ".cpu", contestant, idleS * 1e6 / idleMs, "ms/s"),
                    measure("members_" + MEMBERS + ".threads", contestant, THREADS.getThreadCount() - threads, ""),
                    measure(
                            "members_" + MEMBERS + ".heap",
                            contestant,
                            (liveHeapBytes() - heap) / (double) (1 << 20),
                            "MiB"));
        } finally {
            Clients.deleteTopic(target, topic);
        }
    }

    private static Measure measure(String what, Contestant contestant, double value, String unit) {
        return new Measure("clients." + what + "." + contestant.name().toLowerCase(Locale.ROOT), value, unit);
    }

    private static ProcessStats own() {
        return ProcessStats.read(ProcessHandle.current().pid());
    }

    private static long liveHeapBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }
}
