// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Defines the workloads.
 *
 * <p>{@code flush.messages} is set where durability must be the same on both sides, and left alone where each broker's
 * own default is the point: in {@code stock}, {@code latency}, {@code scatter}, {@code transactions}, {@code shares}
 * and {@code replicated} Tailrace syncs every batch and Apache Kafka none.
 */
public final class Suite {

    private static final Map<String, Object> TUNED =
            Map.of("linger.ms", 5, "batch.size", 65536, "acks", "1", "enable.idempotence", false);
    private static final Map<String, Object> REPLICATED =
            Map.of("linger.ms", 5, "batch.size", 65536, "acks", "all", "enable.idempotence", true);
    private static final Map<String, Object> SMALL_BATCHES =
            Map.of("linger.ms", 5, "batch.size", 4096, "acks", "1", "enable.idempotence", false);
    /** The buffer is small: with these batches, a full one of the usual size outlasts the delivery timeout on a slow machine. */
    private static final Map<String, Object> SMALL_REPLICATED =
            Map.of("linger.ms", 5, "batch.size", 1024, "acks", "all", "buffer.memory", 1L << 20);

    private static final int REPLICAS = 3;
    private static final Map<String, String> NEVER_SYNC = Map.of("flush.messages", Long.toString(Long.MAX_VALUE));
    private static final Map<String, String> ALWAYS_SYNC = Map.of("flush.messages", "1");
    /** The number of records in a 64 KiB batch. Runs of this length per partition keep the batches full. */
    private static final int RUN_1K = 60;

    private static final int RUN_100 = 560;

    /** The workloads that {@link BenchPage} shows. */
    private static final List<String> PAGE =
            List.of("stock", "1k", "100b", "latency", "unsynced.latency", "scatter", "memory");

    private Suite() {}

    /** Returns the names of all workloads, in execution order. */
    public static Set<String> names() {
        return all(1).keySet();
    }

    /** Returns the names of the workloads that {@link BenchPage} shows. */
    public static List<String> page() {
        return PAGE;
    }

    /** @param names workload names or prefixes; {@code groups} selects every {@code groups.*} */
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
     * Returns the workload that warms up a broker's JIT compiler; its results are discarded. It uses small batches,
     * because the compiler counts calls, not bytes. For the same reason it is not scaled.
     *
     * @param workloads the workloads that follow. If one of them replicates, the warm-up does too, with 100,000 batches
     */
    static Workload warmUp(List<Workload> workloads) {
        if (workloads.stream().anyMatch(workload -> workload.nodes() > 1)) {
            return new ProduceWorkload("warm", 12, 100, 800_000, 8, SMALL_REPLICATED, REPLICAS, Map.of(), false);
        }
        return new ProduceWorkload("warm", 12, 100, 1_000_000, 35, SMALL_BATCHES, Map.of(), true);
    }

    private static Map<String, Supplier<Workload>> all(double scale) {
        Map<String, Supplier<Workload>> all = new LinkedHashMap<>();
        all.put("start", () -> new StartWorkload("empty"));
        all.put("killed", () -> new RestartWorkload("killed.2000", 2000, 10, true));
        all.put("restart", () -> new RestartWorkload("restart.5000", 5000, 1, false));
        all.put(
                "1k",
                () -> new ProduceWorkload("1k", 12, 1024, records(2_000_000, scale), RUN_1K, TUNED, NEVER_SYNC, true));
        all.put(
                "100b",
                () -> new ProduceWorkload(
                        "100b", 12, 100, records(8_000_000, scale), RUN_100, TUNED, NEVER_SYNC, true));
        all.put(
                "sync",
                () -> new ProduceWorkload(
                        "sync", 12, 1024, records(1_000_000, scale), RUN_1K, TUNED, ALWAYS_SYNC, false));
        all.put(
                "stock.1k",
                () -> new ProduceWorkload(
                        "stock.1k", 12, 1024, records(2_000_000, scale), RUN_1K, TUNED, Map.of(), false));
        all.put(
                "stock.100b",
                () -> new ProduceWorkload(
                        "stock.100b", 12, 100, records(8_000_000, scale), RUN_100, TUNED, Map.of(), false));
        all.put("latency", () -> new LatencyWorkload("r1000", 1000, 3, seconds(15, scale), 1024, 1, Map.of()));
        all.put(
                "unsynced.latency",
                () -> new LatencyWorkload("unsynced", 1000, 3, seconds(15, scale), 1024, 1, NEVER_SYNC));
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
        all.put(
                "replicated.produce",
                () -> new ProduceWorkload(
                        "replicated",
                        12,
                        1024,
                        records(500_000, scale),
                        RUN_1K,
                        REPLICATED,
                        REPLICAS,
                        Map.of(),
                        false));
        all.put(
                "replicated.latency",
                () -> new LatencyWorkload("replicated", 1000, 5, seconds(15, scale), 1024, REPLICAS, Map.of()));
        all.put("replicated.partitions", () -> new PartitionsWorkload("replicated", records(1_000, scale), REPLICAS));
        all.put("memory", MemoryWorkload::new);
        return all;
    }

    private static int records(int count, double scale) {
        return Math.max(1000, (int) (count * scale));
    }

    private static int seconds(int count, double scale) {
        return Math.max(2, (int) (count * scale));
    }
}
