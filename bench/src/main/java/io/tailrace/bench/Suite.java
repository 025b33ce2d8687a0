// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import io.tailrace.bench.SteadyWorkload.Load;
import io.tailrace.bench.SteadyWorkload.Pace;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Defines the benchmark's workloads.
 *
 * <p>Some workloads set {@code flush.messages}, to compare brokers at equal durability. The others use each broker's
 * default: Tailrace then syncs every batch to disk, and Apache Kafka syncs none.
 */
public final class Suite {

    private static final Map<String, Object> TUNED =
            Map.of("linger.ms", 5, "batch.size", 65536, "acks", "1", "enable.idempotence", false);
    private static final Map<String, Object> REPLICATED =
            Map.of("linger.ms", 5, "batch.size", 65536, "acks", "all", "enable.idempotence", true);
    private static final Map<String, Object> SMALL_BATCHES =
            Map.of("linger.ms", 5, "batch.size", 4096, "acks", "1", "enable.idempotence", false);
    /**
     * Producer settings for small replicated batches. The buffer is small, because on a slow machine a full buffer of
     * the usual size would not drain within the delivery timeout.
     */
    private static final Map<String, Object> SMALL_REPLICATED =
            Map.of("linger.ms", 5, "batch.size", 1024, "acks", "all", "buffer.memory", 1L << 20);

    private static final int REPLICAS = 3;
    private static final Map<String, String> NEVER_SYNC = Map.of("flush.messages", Long.toString(Long.MAX_VALUE));
    private static final Map<String, String> ALWAYS_SYNC = Map.of("flush.messages", "1");
    /**
     * The number of consecutive 1 KiB records that the producer sends to one partition. That many fill a 64 KiB batch.
     */
    private static final int RECORDS_PER_BATCH_1K = 60;

    private static final int RECORDS_PER_BATCH_100B = 560;

    static final String FLOOD = "flood";
    static final String COLD = "cold";
    static final String RETENTION = "retention";

    private static final Load BULK = new Load(1, 1, 12, 1000, false, 5);
    private static final Load SMALL = new Load(1, 1, 12, 100, false, 5);
    private static final Load SERVICES = new Load(40, 1, 100, 500, true, 5);
    private static final Load FANOUT = new Load(1, 10, 12, 1000, true, 5);
    private static final Load QUIET = new Load(6, 1, 3, 500, true, 0);
    private static final Load BYTES = new Load(1, 1, 24, 1000, true, 5);

    private Suite() {}

    /** Returns the names of all workloads, in execution order. */
    public static Set<String> names() {
        return all(1).keySet();
    }

    /** Returns the workloads that run by default when the benchmark starts the brokers itself. */
    public static List<String> forOwnBrokers() {
        return List.of("bulk", "services", "quiet", FLOOD, "memory");
    }

    /**
     * Returns the workloads that run by default against brokers that are already running. This excludes the
     * {@linkplain Workload#isPaired paired} workloads, because they take long, {@code cold} and {@code sends}.
     */
    public static List<String> forRunningBrokers() {
        return all(1).entrySet().stream()
                .filter(entry -> !entry.getValue().get().isPaired()
                        && !List.of(COLD, "sends").contains(entry.getKey()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Creates the workloads with the given names. A prefix such as {@code groups} selects all of {@code groups.*}. */
    static List<Workload> of(List<String> names, double scale) {
        Map<String, Supplier<Workload>> all = all(scale);
        List<Workload> chosen = new ArrayList<>();
        for (String name : names) {
            List<Supplier<Workload>> named = all.entrySet().stream()
                    .filter(entry ->
                            entry.getKey().equals(name) || entry.getKey().startsWith(name + '.'))
                    .map(Map.Entry::getValue)
                    .toList();
            if (named.isEmpty()) {
                throw new IllegalArgumentException(
                        "no workload '" + name + "'; there are " + String.join(", ", all.keySet()));
            }
            named.forEach(workload -> chosen.add(workload.get()));
        }
        return chosen;
    }

    /**
     * Returns the workload that warms up a broker's JIT compiler; its results are discarded. The compiler reacts to the
     * number of calls, not bytes, so this workload uses small batches, and ignores {@code --scale}.
     *
     * @param workloads the workloads that follow. If one of them uses replication, the warm-up replicates 100,000
     *     batches too
     */
    static Workload.OneShot warmUp(List<Workload> workloads) {
        if (workloads.stream().anyMatch(workload -> workload.nodes() > 1)) {
            return new ProduceWorkload("warm", 12, 100, 800_000, 8, SMALL_REPLICATED, REPLICAS, Map.of(), false);
        }
        return new ProduceWorkload("warm", 12, 100, 1_000_000, 35, SMALL_BATCHES, Map.of(), true);
    }

    private static Map<String, Supplier<Workload>> all(double scale) {
        Map<String, Supplier<Workload>> all = new LinkedHashMap<>();
        all.put("start", () -> new StartWorkload("empty"));
        all.put(COLD, () -> new ColdWorkload((long) (10_000 * scale)));
        all.put("killed", () -> new RestartWorkload("killed.2000", 2000, 10, true));
        all.put("restart", () -> new RestartWorkload("restart.5000", 5000, 1, false));
        all.put(
                "1k",
                () -> new ProduceWorkload(
                        "1k", 12, 1024, records(2_000_000, scale), RECORDS_PER_BATCH_1K, TUNED, NEVER_SYNC, true));
        all.put(
                "100b",
                () -> new ProduceWorkload(
                        "100b", 12, 100, records(8_000_000, scale), RECORDS_PER_BATCH_100B, TUNED, NEVER_SYNC, true));
        all.put(
                "sync",
                () -> new ProduceWorkload(
                        "sync", 12, 1024, records(1_000_000, scale), RECORDS_PER_BATCH_1K, TUNED, ALWAYS_SYNC, false));
        all.put(
                "stock.1k",
                () -> new ProduceWorkload(
                        "stock.1k", 12, 1024, records(2_000_000, scale), RECORDS_PER_BATCH_1K, TUNED, Map.of(), false));
        all.put(
                "stock.100b",
                () -> new ProduceWorkload(
                        "stock.100b",
                        12,
                        100,
                        records(8_000_000, scale),
                        RECORDS_PER_BATCH_100B,
                        TUNED,
                        Map.of(),
                        false));
        all.put("latency", () -> latency("r1000", 3, scale, 1, Map.of()));
        all.put("unsynced.latency", () -> latency("unsynced", 3, scale, 1, NEVER_SYNC));
        all.put(
                "scatter",
                () -> new ProduceWorkload("scatter", 2000, 100, records(400_000, scale), 1, TUNED, Map.of(), false));
        all.put("transactions", () -> new TransactionsWorkload(8, records(20_000, scale), 3));
        all.put("shares", () -> new SharesWorkload(8, records(1_000_000, scale)));
        all.put("partitions", () -> new PartitionsWorkload("5000", 5000, 1));
        all.put("groups.classic", () -> new GroupRebalanceWorkload("classic", 50));
        all.put("groups.consumer", () -> new GroupRebalanceWorkload("consumer", 50));
        all.put("groups.members", () -> new GroupMembersWorkload(records(5_000, scale)));
        all.put("groups.many", () -> new GroupListWorkload(records(15_000, scale)));
        all.put("clients", () -> new ClientsWorkload(records(1_000_000, scale), seconds(10, scale) * 1_000));
        all.put("sends", () -> new SendsWorkload(records(1_000_000, scale)));
        all.put(
                "replicated.produce",
                () -> new ProduceWorkload(
                        "replicated",
                        12,
                        1024,
                        records(500_000, scale),
                        RECORDS_PER_BATCH_1K,
                        REPLICATED,
                        REPLICAS,
                        Map.of(),
                        false));
        all.put("replicated.latency", () -> latency("replicated", 5, scale, REPLICAS, Map.of()));
        all.put("replicated.partitions", () -> new PartitionsWorkload("replicated", records(1_000, scale), REPLICAS));
        all.put("bulk", () -> paired("bulk", BULK, 40_000 * scale, Map.of(), 0));
        all.put("small", () -> paired("small", SMALL, 150_000 * scale, Map.of(), 0));
        all.put("services", () -> paired("services", SERVICES, 2_000 * scale, Map.of(), 0));
        all.put("fanout", () -> paired("fanout", FANOUT, 5_000 * scale, Map.of(), 0));
        all.put("quiet", () -> paired("quiet", QUIET, 500 * scale, Map.of(), 0));
        all.put("replay", () -> paired("replay", QUIET, 500 * scale, Map.of(), (int) Math.ceil(300 * scale)));
        int segmentBytes = (int) Math.clamp(16 * scale, 1, 1024) << 20;
        all.put(RETENTION, () -> paired(RETENTION, BULK, 40_000 * scale, retention(segmentBytes), 0));
        all.put("bytes.5", () -> bytes(5, scale));
        all.put("bytes.25", () -> bytes(25, scale));
        all.put(FLOOD, () -> new FloodWorkload((long) (5_000 * scale)));
        all.put("memory", MemoryWorkload::new);
        return all;
    }

    private static Workload paired(String name, Load load, double ratePerS, Map<String, String> topic, int backlogMb) {
        return new SteadyWorkload(name, load, Pace.paired(ratePerS), SteadyWorkload.ALL_NODES, topic, backlogMb);
    }

    /** Its turns are long, because the sync at the end of each writes partial pages and metadata for every file. */
    private static Workload bytes(int mbPerS, double scale) {
        Pace pace = new Pace(Math.max(1, mbPerS * 1e6 / BYTES.recordBytes() * scale), 0, 5, 6, 2);
        return new SteadyWorkload("bytes." + mbPerS, BYTES, pace, SteadyWorkload.ALL_NODES, Map.of(), 0);
    }

    private static Workload latency(String name, int leadInS, double scale, int replicas, Map<String, String> topic) {
        Pace pace = new Pace(1000, leadInS, seconds(15, scale), 3, 0);
        return new SteadyWorkload("latency." + name, new Load(1, 1, 1, 1024, false, 0), pace, replicas, topic, 0);
    }

    /** Returns topic settings with which retention keeps about one segment of the given size per partition. */
    static Map<String, String> retention(int segmentBytes) {
        String bytes = Integer.toString(segmentBytes);
        return Map.of("segment.bytes", bytes, "retention.bytes", bytes, "file.delete.delay.ms", "0");
    }

    private static int records(int count, double scale) {
        return Math.max(1000, (int) (count * scale));
    }

    private static int seconds(int count, double scale) {
        return Math.max(2, (int) (count * scale));
    }
}
