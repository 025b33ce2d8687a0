// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import io.tailrace.bench.Clients;
import io.tailrace.bench.Measure;
import io.tailrace.bench.ProcessStats;
import io.tailrace.bench.servers.ViewBuilds;
import io.tailrace.protocol.view.ViewDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * Measures a view with one table for each tenant: its first build, opening tables, and changes. Each change enters exactly one
 * table, so runs with many and with few tables differ only in the tables that a change does not concern.
 */
record ViewTables(String name, boolean hasEnvelopes) implements GatewayBench.Scenario {

    private static final int FEW_TABLES = 50;

    /** The unpaced load has this many times the changes of the paced one. */
    private static final int FLOOD_FACTOR = 5;

    private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(10);

    /** The result of a load. Without the node's process, its CPU is NaN. */
    private record Changes(double perS, double cpuUs, Histogram latency) {}

    @Override
    public List<Measure> run(GatewayBench.Plan plan) throws Exception {
        String topic = Clients.createTopic(plan.broker(), 1, Map.of());
        String view = topic + "-view";
        try (TicketSource source = new TicketSource(plan, topic, hasEnvelopes);
                Admin admin = Clients.admin(plan.broker())) {
            int rows = plan.clients() * TicketSource.ROWS_PER_TENANT;
            for (int row = 0; row < rows; row++) {
                source.write(row % plan.clients(), () -> {});
            }
            source.flush();
            long startNs = System.nanoTime();
            admin.createTopics(List.of(new NewTopic(view, 1, (short) 1)
                            .configs(Map.of(
                                    ViewDefinition.SOURCE, topic,
                                    ViewDefinition.BY, "tenant_id",
                                    ViewDefinition.COLUMNS, "id,status,subject,updated_at,version"))))
                    .all()
                    .get();
            try {
                ViewBuilds.awaitRows(plan.http(), view, rows);
                List<Measure> found = new ArrayList<>(List.of(
                        new Measure(name + ".rows", rows, "count"),
                        new Measure(name + ".record", source.recordBytes(), "bytes"),
                        new Measure(name + ".build", rows * 1e9 / (System.nanoTime() - startNs), "1/s")));
                ViewBuilds.awaitColumns(plan.http());
                found.addAll(measureTables(plan, view, source));
                return found.stream().filter(it -> Double.isFinite(it.value())).toList();
            } finally {
                Clients.deleteTopic(plan.broker(), view);
            }
        } finally {
            Clients.deleteTopic(plan.broker(), topic);
        }
    }

    private List<Measure> measureTables(GatewayBench.Plan plan, String view, TicketSource source) throws Exception {
        List<String> tokens = FanOut.tokens(plan, plan.clients(), "/*");
        int count = (int) Math.max(1, plan.ratePerS() * plan.seconds());
        List<Measure> found = new ArrayList<>(List.of(new Measure(name + ".tables", plan.clients(), "count")));
        Changes many;
        try (Fleet fleet = new Fleet(plan.http(), plan.clients(), plan.compress())) {
            Histogram opening = Latency.histogram();
            List<TicketTable> tables = open(fleet, view, tokens, opening::recordValue);
            found.addAll(Latency.measures(name + ".open", opening));
            // The flood also warms the node up for the paced loads.
            Changes flood = change(plan, source, tables, FLOOD_FACTOR * count, Double.POSITIVE_INFINITY);
            found.add(new Measure(name + ".most_changes", flood.perS, "1/s"));
            many = paced(plan, source, tables, count);
            found.add(new Measure(name + ".changes", many.perS, "1/s"));
            found.addAll(Latency.measures(name + ".latency", many.latency));
            found.add(new Measure(name + ".cpu_of_a_change", many.cpuUs, "us"));
            plan.broker()
                    .stats()
                    .ifPresent(it -> found.add(new Measure(name + ".resident", it.residentBytes() / 1048576.0, "MiB")));
        }
        try (Fleet fleet = new Fleet(plan.http(), FEW_TABLES, plan.compress())) {
            List<TicketTable> tables =
                    open(fleet, view, tokens.stream().limit(FEW_TABLES).toList(), ns -> {});
            Changes few = paced(plan, source, tables, count);
            found.add(new Measure(name + ".cpu_with_few_tables", few.cpuUs, "us"));
            found.add(new Measure(name + ".cpu_many_to_few", many.cpuUs / few.cpuUs, "ratio"));
        }
        return found;
    }

    private static List<TicketTable> open(Fleet fleet, String view, List<String> tokens, LongConsumer openedNs)
            throws Exception {
        List<TicketTable> tables = new ArrayList<>();
        for (String token : tokens) {
            TicketTable table = new TicketTable(fleet.dial(tables.size()).await());
            openedNs.accept(table.open(view, token));
            tables.add(table);
        }
        return tables;
    }

    private static Changes paced(GatewayBench.Plan plan, TicketSource source, List<TicketTable> tables, int count)
            throws Exception {
        change(plan, source, tables, count, plan.ratePerS()); // warms up
        return change(plan, source, tables, count, plan.ratePerS());
    }

    /** Changes the tables' tenants in turn, and returns when each table has exactly its newest rows. */
    private static Changes change(
            GatewayBench.Plan plan, TicketSource source, List<TicketTable> tables, int count, double ratePerS)
            throws Exception {
        AtomicLongArray acknowledgedNs = new AtomicLongArray(count);
        AtomicLongArray arrivedNs = new AtomicLongArray(count);
        long first = source.nextVersion();
        // A table may skip changes. Such a change counts as arrived with the next one of its tenant.
        tables.forEach(table -> table.onVersion(version -> {
            for (int at = (int) (version - first); at >= 0 && arrivedNs.get(at) == 0; at -= tables.size()) {
                arrivedNs.set(at, System.nanoTime());
            }
        }));
        double startCpuS = cpuS(plan);
        long startNs = System.nanoTime();
        for (int i = 0; i < count; i++) {
            int change = i;
            long dueNs = startNs + (long) (i * 1e9 / ratePerS);
            while (dueNs - System.nanoTime() > 0) {
                LockSupport.parkNanos(dueNs - System.nanoTime());
            }
            source.write(i % tables.size(), () -> acknowledgedNs.set(change, System.nanoTime()));
        }
        source.flush();
        for (int tenant = 0; tenant < tables.size(); tenant++) {
            TicketTable table = tables.get(tenant);
            List<Long> expected = source.newest(tenant, TicketTable.LIMIT);
            await("the rows of tenant " + tenant, () -> table.has(expected, TicketSource.ROWS_PER_TENANT));
        }
        double cpuUs = (cpuS(plan) - startCpuS) * 1e6 / count;
        long tookNs = 0;
        Histogram latency = Latency.histogram();
        for (int i = 0; i < count; i++) {
            latency.recordValue(Math.clamp(arrivedNs.get(i) - acknowledgedNs.get(i), 0, TIMEOUT_NS));
            tookNs = Math.max(tookNs, arrivedNs.get(i) - startNs);
        }
        return new Changes(count * 1e9 / tookNs, cpuUs, latency);
    }

    private static double cpuS(GatewayBench.Plan plan) {
        return plan.broker().stats().map(ProcessStats::busyS).orElse(Double.NaN);
    }

    private static void await(String what, Callable<Boolean> condition) throws Exception {
        long startNs = System.nanoTime();
        while (!condition.call()) {
            if (System.nanoTime() - startNs > TIMEOUT_NS) {
                throw new IllegalStateException("timed out while waiting for " + what);
            }
            Thread.sleep(100);
        }
    }
}
