// SPDX-License-Identifier: Apache-2.0
package io.tailrace.client.bench;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Renders the results as a Markdown page: the test conditions, then the main measures with readable titles. */
public final class BenchPage {

    /** The row titles for the measures of {@link Suite#page}, in page order. */
    private static final Map<String, String> TITLES = new LinkedHashMap<>();

    /**
     * Prefixes of measures that appear only if {@link #TITLES} has a title for them. {@link Report} shows all measures.
     */
    private static final List<String> COVERED = new ArrayList<>();

    static {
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
        COVERED.add(prefix);
    }

    /** @param facts the test conditions by heading, in display order */
    public static String markdown(Comparison comparison, Map<String, String> facts) {
        List<String> names = comparison.targets().stream().map(Target::name).toList();
        List<String> lines = new ArrayList<>(List.of("# " + String.join(" beside ", names), "", "| | |", "|---|---|"));
        facts.forEach((heading, fact) -> lines.add("| " + heading + " | " + cell(fact) + " |"));
        lines.add("");
        lines.add(
                "Median, lowest and highest. Unless a row says otherwise, each broker is as it comes: Tailrace syncs a record"
                        + " to disk before it acknowledges it, Apache Kafka does not.");
        lines.add("");
        boolean two = names.size() == 2;
        lines.add("| | " + String.join(" | ", names) + (two ? " | ratio |" : " |"));
        lines.add("|---|" + "---|".repeat(names.size() + (two ? 1 : 0)));
        Map<String, Comparison.Row> rows = comparison.rows();
        TITLES.forEach((name, rowTitle) -> {
            if (rows.containsKey(name)) {
                lines.add(line(rowTitle, rows.get(name)));
            }
        });
        rows.forEach((name, row) -> {
            if (COVERED.stream().noneMatch(name::startsWith)) {
                lines.add(line("`" + name + "`, " + row.unit(), row));
            }
        });
        return String.join("\n", lines) + "\n";
    }

    private static String line(String rowTitle, Comparison.Row row) {
        StringBuilder line = new StringBuilder("| ").append(rowTitle).append(" |");
        int targets = row.samples().size();
        for (int i = 0; i < targets; i++) {
            line.append(' ').append(Report.number(row.median(i)));
            if (row.samples().get(i).size() > 1) {
                line.append(" (").append(Report.number(row.lowest(i)));
                line.append(" to ").append(Report.number(row.highest(i))).append(')');
            }
            line.append(" |");
        }
        if (targets == 2) {
            line.append(Double.isNaN(row.ratio()) ? " – |" : String.format(Locale.ROOT, " %.2f |", row.ratio()));
        }
        return line.toString();
    }

    private static String cell(String text) {
        return text.replace("|", "\\|").replace("\n", " ");
    }
}
