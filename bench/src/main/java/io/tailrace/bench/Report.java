// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;

/** Formats a {@link Comparison} as a text table or as JSON. */
public final class Report {

    private Report() {}

    public static void table(Comparison comparison, PrintStream out) {
        List<Target> targets = comparison.targets();
        int width = comparison.rows().keySet().stream()
                .mapToInt(String::length)
                .max()
                .orElse(0);
        StringBuilder head =
                new StringBuilder(String.format("%-" + width + "s  %-6s", "measure (median, lowest..highest)", "unit"));
        targets.forEach(target -> head.append(String.format("  %34s", target.name())));
        out.println(head + (targets.size() == 2 ? "   ratio" : ""));
        comparison.rows().forEach((name, row) -> {
            StringBuilder line = new StringBuilder(String.format("%-" + width + "s  %-6s", name, row.unit()));
            for (int i = 0; i < targets.size(); i++) {
                line.append(String.format(
                        "  %34s",
                        number(row.median(i)) + " (" + number(row.lowest(i)) + ".." + number(row.highest(i)) + ")"));
            }
            if (targets.size() == 2) {
                line.append(String.format(Locale.ROOT, "  %6.2f", row.ratio()));
                if (row.pairedRatio(1).hasInterval()) {
                    line.append("  paired ").append(ratio(row.pairedRatio(1)));
                }
            }
            out.println(line);
        });
    }

    public static JsonObject json(Comparison comparison) {
        JsonArray measures = new JsonArray();
        comparison.rows().forEach((name, row) -> {
            JsonObject measure = new JsonObject().put("name", name).put("unit", row.unit());
            for (int i = 0; i < comparison.targets().size(); i++) {
                JsonObject side = json(row.estimate(i))
                        .put("samples", new JsonArray(row.samples().get(i)));
                if (i > 0 && Double.isFinite(row.pairedRatio(i).median())) {
                    side.put("paired_ratio", json(row.pairedRatio(i)));
                }
                measure.put(comparison.targets().get(i).name(), side);
            }
            if (comparison.targets().size() == 2) {
                measure.put("ratio", row.ratio());
            }
            measures.add(measure);
        });
        return new JsonObject().put("measures", measures);
    }

    private static JsonObject json(Estimate estimate) {
        JsonObject json = new JsonObject().put("median", estimate.median());
        return estimate.hasInterval() ? json.put("low", estimate.low()).put("high", estimate.high()) : json;
    }

    /** Formats a ratio, followed by its confidence interval if there are enough samples for one. */
    static String ratio(Estimate ratio) {
        if (!Double.isFinite(ratio.median())) {
            return "–";
        }
        String format = ratio.hasInterval() ? "%.2f (%.2f to %.2f)" : "%.2f";
        return String.format(Locale.ROOT, format, ratio.median(), ratio.low(), ratio.high());
    }

    /** Formats a number with about three significant digits and no exponent. Formats NaN as a dash. */
    public static String number(double value) {
        if (Double.isNaN(value)) {
            return "–";
        }
        double size = Math.abs(value);
        String format = size >= 100 ? "%,.0f" : size >= 10 ? "%.1f" : size >= 1 ? "%.2f" : "%.3f";
        if (size > 0 && size < 0.01) {
            format = "%.5f";
        }
        return String.format(Locale.ROOT, format, value);
    }
}
