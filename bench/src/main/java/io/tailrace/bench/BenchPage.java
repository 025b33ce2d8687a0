// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import io.tailrace.bench.Comparison.Ratio;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Renders the results as a Markdown page. It lists the test conditions, then one table for each
 * {@linkplain Workload#isPaired paired} workload, then one table for all other workloads.
 */
public final class BenchPage {

    /**
     * The row titles for the table of a {@linkplain Workload#isPaired paired} workload, in display order. The key is
     * the measure's name without the workload's prefix.
     */
    private static final Map<String, String> PAIRED_TITLES = new LinkedHashMap<>();

    /** The row titles for the table that the unpaired workloads share, by measure name, in display order. */
    private static final Map<String, String> TITLES = new LinkedHashMap<>();

    /**
     * The name prefixes of the workloads for which the page shows only the measures in {@link #TITLES}. For other
     * workloads it shows every measure, as {@link Report} always does.
     */
    private static final List<String> SUMMARIZED_PREFIXES = new ArrayList<>();

    static {
        PAIRED_TITLES.put("acknowledged", "acknowledged, MB/s");
        PAIRED_TITLES.put("all.lowest", "… in the slowest round");
        PAIRED_TITLES.put("synced", "… until all is on disk");
        PAIRED_TITLES.put("all.min_in_sync", "fewest in-sync replicas");
        PAIRED_TITLES.put("all.failed", "failed records");
        PAIRED_TITLES.put("replayed", "replayed, MB/s");
        PAIRED_TITLES.put("all.deleted", "records that retention has deleted, %");
        PAIRED_TITLES.put("cpu_without_jit", "CPU for a record, without JIT, µs");
        PAIRED_TITLES.put("all.cpu_without_jit", "… mean of all rounds");
        PAIRED_TITLES.put("cpu_with_kernel", "… with the kernel's threads");
        PAIRED_TITLES.put("cpu_per_record", "… with JIT, without the kernel's threads");
        PAIRED_TITLES.put("ack.p50", "acknowledgement: p50, ms");
        PAIRED_TITLES.put("all.ack.p99", "… p99 of all rounds");
        PAIRED_TITLES.put("all.ack.p99_9", "… p99.9 of all rounds");
        PAIRED_TITLES.put("delivery.p50", "delivery: p50, ms");
        PAIRED_TITLES.put("all.delivery.p99", "… p99 of all rounds");
        PAIRED_TITLES.put("context_switches", "context switches for a record");
        PAIRED_TITLES.put("read_calls", "read calls for a record");
        PAIRED_TITLES.put("write_calls", "write calls for a record");
        PAIRED_TITLES.put("disk_operations", "disk operations for a record");
        PAIRED_TITLES.put("device_bytes", "device bytes for a byte of a replica");
        PAIRED_TITLES.put("idle_cpu", "idle CPU, %");
        PAIRED_TITLES.put("first.cpu_per_record", "first round of the warm-up: CPU for a record, with JIT, µs");
        PAIRED_TITLES.put("first.cpu_without_jit", "… without JIT");
        PAIRED_TITLES.put("first.ack.p50", "… acknowledgement: p50, ms");

        addRate("produce.stock.1k.", "produce 1 KB, 12 partitions");
        addRate("produce.1k.", "produce 1 KB, neither syncs");
        addRate("produce.stock.100b.", "produce 100 B, 12 partitions");
        addRate("produce.100b.", "produce 100 B, neither syncs");
        addRate("produce.scatter.", "produce 100 B, 2,000 partitions");
        addRate("consume.1k.", "consume 1 KB");
        addRate("consume.100b.", "consume 100 B");
        addLatency("latency.r1000.", "acknowledgement at 1,000 a second");
        addLatency("latency.unsynced.", "the same, neither syncs");
        add("memory.", "resident", "resident memory after all this, MiB");
    }

    private BenchPage() {}

    private static void addRate(String prefix, String title) {
        add(prefix, "records_per_s", title + ": records a second");
        add(prefix, "cpu_s_per_gb_without_jit", "… CPU of the broker for a GB, without JIT, s");
    }

    private static void addLatency(String prefix, String title) {
        add(prefix, "ack.p50", title + ": p50, ms");
        add(prefix, "ack.p99", "… p99, ms");
        add(prefix, "ack.p99_9", "… p99.9, ms");
    }

    private static void add(String prefix, String measure, String rowTitle) {
        TITLES.put(prefix + measure, rowTitle);
        SUMMARIZED_PREFIXES.add(prefix);
    }

    /**
     * Returns the page.
     *
     * @param command the command line that produced the results
     * @param facts the test conditions by heading, in display order
     */
    public static String markdown(Comparison comparison, String command, Map<String, String> facts) {
        List<String> names = comparison.targets().stream().map(Target::name).toList();
        List<String> lines = new ArrayList<>(List.of(top(names, facts), ""));
        lines.add(
                "Medians of the rounds with their 95 % interval; with fewer than six rounds, the lowest and highest value.");
        lines.add(
                "A ratio is the median of the ratios of each round. Unless a row or side says otherwise, Tailrace syncs a record to disk");
        lines.add("before it acknowledges it, and Apache Kafka does not.");
        tables(comparison.rows(), comparison.ratios()).forEach((heading, rows) -> {
            lines.addAll(List.of("", "## " + heading, "", "    " + command, ""));
            lines.addAll(head(names, comparison.ratios()));
            lines.addAll(rows);
        });
        return String.join("\n", lines) + "\n";
    }

    /** Returns the title of a page, and the table of its test conditions. */
    public static String top(List<String> names, Map<String, String> facts) {
        List<String> lines = new ArrayList<>(List.of("# " + String.join(" beside ", names), "", "| | |", "|---|---|"));
        facts.forEach((heading, fact) -> lines.add("| " + cell(heading) + " | " + cell(fact) + " |"));
        return String.join("\n", lines);
    }

    /** Returns one table with all measures, each under its own name. */
    public static String table(Comparison comparison) {
        List<Ratio> ratios = comparison.ratios();
        List<String> lines = new ArrayList<>(
                head(comparison.targets().stream().map(Target::name).toList(), ratios));
        comparison.rows().forEach((name, row) -> lines.add(line("`" + name + "`, " + row.unit(), row, ratios)));
        return String.join("\n", lines);
    }

    /** Returns the Markdown rows of each table, keyed by the table's heading. */
    private static Map<String, List<String>> tables(Map<String, Comparison.Row> rows, List<Ratio> ratios) {
        Map<String, List<String>> tables = new LinkedHashMap<>();
        Map<String, Comparison.Row> others = new LinkedHashMap<>(rows);
        for (Workload workload : Suite.of(List.copyOf(Suite.names()), 1)) {
            if (workload.isPaired()) {
                String prefix = workload.name() + ".";
                tables.put(workload.name(), titled(PAIRED_TITLES, prefix, rows, ratios));
                others.keySet().removeIf(name -> name.startsWith(prefix));
            }
        }
        List<String> rest = titled(TITLES, "", others, ratios);
        others.forEach((name, row) -> {
            if (SUMMARIZED_PREFIXES.stream().noneMatch(name::startsWith)) {
                rest.add(line("`" + name + "`, " + row.unit(), row, ratios));
            }
        });
        tables.put("Other measures", rest);
        tables.values().removeIf(List::isEmpty);
        return tables;
    }

    private static List<String> titled(
            Map<String, String> titles, String prefix, Map<String, Comparison.Row> rows, List<Ratio> ratios) {
        List<String> lines = new ArrayList<>();
        titles.forEach((name, title) -> {
            Comparison.Row row = rows.get(prefix + name);
            if (row != null) {
                lines.add(line(title, row, ratios));
            }
        });
        return lines;
    }

    private static List<String> head(List<String> names, List<Ratio> ratios) {
        List<String> cells = new ArrayList<>(names);
        for (Ratio ratio : ratios) {
            String of = ratio.dividend() == 0 ? "" : " of " + names.get(ratio.dividend());
            cells.add(names.size() == 2 ? "ratio" : "ratio" + of + " to " + names.get(ratio.divisor()));
        }
        cells.replaceAll(BenchPage::cell);
        return List.of("| | " + String.join(" | ", cells) + " |", "|---|" + "---|".repeat(cells.size()));
    }

    private static String line(String title, Comparison.Row row, List<Ratio> ratios) {
        List<String> cells = new ArrayList<>(List.of(title));
        int targets = row.samples().size();
        for (int i = 0; i < targets; i++) {
            Estimate value = row.estimate(i);
            String range = " (" + Report.number(value.low()) + " to " + Report.number(value.high()) + ")";
            cells.add(
                    row.unit().equals("count") && value.count() == 1
                            ? Long.toString(Math.round(value.median()))
                            : Report.number(value.median()) + (value.count() > 1 ? range : ""));
        }
        ratios.forEach(ratio -> cells.add(Report.ratio(row.pairedRatio(ratio))));
        return "| " + String.join(" | ", cells) + " |";
    }

    private static String cell(String text) {
        return text.replace("|", "\\|").replace("\n", " ");
    }
}
