// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway.peers;

import io.tailrace.bench.Cores;
import io.tailrace.bench.Measure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;

/** Publishes at a fixed rate to connected subscribers, and measures the cost and the latency of a delivery. */
record Deliveries(String name, PushServer.Use use, int clients, double ratePerS) {

    private static final int CLIENTS = 5_000;
    private static final Path CPU_STATS = Path.of("/proc/stat");

    /** At higher rates, the backend puts several messages into a request. */
    private static final int REQUESTS_PER_S = 100;

    static void broadcast(Arena arena, Sizes sizes) throws Exception {
        int clients = sizes.clients().orElse(CLIENTS);
        double ratePerS = sizes.broadcastsPerS().orElse(8);
        new Deliveries("broadcast", PushServer.Use.BROADCAST, clients, ratePerS).run(arena, sizes);
    }

    static void keyed(Arena arena, Sizes sizes) throws Exception {
        int clients = sizes.clients().orElse(CLIENTS);
        double ratePerS = sizes.keyedPerS().orElse(clients);
        new Deliveries("keyed", PushServer.Use.KEYED, clients, ratePerS).run(arena, sizes);
    }

    private void run(Arena arena, Sizes sizes) throws Exception {
        Arena.checkOpenFiles(clients * arena.sideCount());
        List<Audience> audiences = arena.startAll(use, clients);
        for (Audience audience : audiences) {
            audience.connect();
            audience.awaitQuiet();
        }
        Arena.Turn turn = side -> turn(audiences.get(side), sizes.turnNs(2));
        arena.warmUp(name, audiences, sizes.warmUps().orElse(12), sizes.maxSettling(), turn);
        arena.rounds(0, sizes.rounds().orElse(8), turn);
    }

    private List<Measure> turn(Audience audience, long turnNs) throws Exception {
        int batchSize = (int) Math.ceil(ratePerS / REQUESTS_PER_S);
        long periodNs = (long) (batchSize * 1e9 / ratePerS);
        long batches = Math.ceilDiv(turnNs, periodNs);
        Histogram latenciesNs = audience.tally().latenciesNs;
        latenciesNs.reset();

        TurnCost cost = new TurnCost(audience);
        List<String> cpuBefore = Files.readAllLines(CPU_STATS);
        long startNs = System.nanoTime();
        audience.publish(batches * batchSize, batchSize, periodNs);
        audience.awaitLive();
        long tookNs = Math.max(batches * periodNs, System.nanoTime() - startNs);
        double idlePercent = Cores.idlePercent(cpuBefore, Files.readAllLines(CPU_STATS), audience.cores());

        long count = latenciesNs.getTotalCount();
        List<Measure> measures = new ArrayList<>(List.of(
                new Measure(name + ".rate", count * 1e9 / tookNs, "deliveries/s"),
                new Measure(name + ".p50", latenciesNs.getValueAtPercentile(50) / 1e6, "ms"),
                new Measure(name + ".p99", latenciesNs.getValueAtPercentile(99) / 1e6, "ms"),
                new Measure(name + ".idle_cpu", idlePercent, "%")));
        measures.addAll(cost.end(name, count, "µs/delivery"));
        return measures;
    }
}
