// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.features;

import io.tailrace.bench.Report;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats the outcomes as a Markdown table. Failed rows come first, and then those with the highest ratio. */
final class FeatureTable {

    /** A divisor counts as at least this much, because smaller ones are mostly noise. */
    private static final double MIN_SECONDS = 0.005;

    private static final double MIN_CPU_S = 0.02;
    private static final double MIN_MIB = 16;

    /** By this share, the fixed CPU time of a job differs between its trials. */
    private static final double NOISE = 0.2;

    private static final String HEAD =
            """
            | row | input | ratio | s | fixed, s | node's CPU, s | client's CPU, s | node, MiB | client, MiB | growth of CPU | growth of memory | baseline | its s | ratio of CPU |
            |---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|---|--:|--:|
            """;

    record Line(Features.Feature feature, int size, Outcome own, int baselineSize, Outcome baseline) {

        boolean isFailed() {
            return own instanceof Outcome.Failed || baseline instanceof Outcome.Failed;
        }

        /** Returns NaN unless both sides are measured. */
        private double ratio(ToDoubleFunction<Usage> figure, double minDivisor) {
            return own instanceof Outcome.Measured ours && baseline instanceof Outcome.Measured theirs
                    ? figure.applyAsDouble(net(ours))
                            * baselineSize
                            / size
                            / Math.max(minDivisor, figure.applyAsDouble(net(theirs)))
                    : Double.NaN;
        }

        /** Returns true if a side has taken no longer with the tenfold input than with the least one. */
        private boolean isBelowNoise() {
            return Stream.of(own, baseline)
                    .anyMatch(side -> side instanceof Outcome.Measured it && net(it).seconds() == 0);
        }

        private double rank() {
            double ratio = ratio(Usage::seconds, MIN_SECONDS);
            return isFailed() ? Double.POSITIVE_INFINITY : Double.isNaN(ratio) || isBelowNoise() ? -1 : ratio;
        }

        String markdown() {
            List<String> cells = new ArrayList<>(List.of("`" + feature.name() + "`", format("%,.0f", size)));
            cells.add(verdict(own instanceof Outcome.Measured || own instanceof Outcome.Checked ? baseline : own));
            if (own instanceof Outcome.Measured it) {
                Usage net = net(it);
                Usage small = it.small().minus(it.fixed());
                double minCpuS = Math.max(MIN_CPU_S, NOISE * it.fixed().cpuS());
                cells.addAll(List.of(
                        format("%.3f", net.seconds()),
                        format("%.2f", it.fixed().seconds()),
                        format("%.2f", net.nodeCpuS()),
                        format("%.2f", net.clientCpuS()),
                        format("%,.0f", it.tenfold().nodeMib()),
                        it.tenfold().clientMib() == 0
                                ? "–"
                                : format("%,.0f", it.tenfold().clientMib()),
                        format("%.1f", net.cpuS() / Math.max(minCpuS, small.cpuS())),
                        format("%.1f", net.mib() / Math.max(MIN_MIB, small.mib()))));
            } else {
                cells.addAll(Collections.nCopies(8, "–"));
            }
            cells.add(feature.baseline().title());
            cells.add(
                    baseline instanceof Outcome.Measured it
                            ? format("%.3f", net(it).seconds() * size / baselineSize)
                            : "–");
            cells.add(Report.number(ratio(Usage::cpuS, MIN_CPU_S)));
            return "| " + String.join(" | ", cells) + " |";
        }

        private String verdict(Outcome outcome) {
            return switch (outcome) {
                case Outcome.Measured measured ->
                    isBelowNoise() ? "below the noise" : Report.number(ratio(Usage::seconds, MIN_SECONDS));
                case Outcome.Checked checked -> "only checked";
                case Outcome.NotRun notRun -> "not run: needs " + notRun.missingTool();
                case Outcome.Failed failed -> "failed";
            };
        }
    }

    private FeatureTable() {}

    static String markdown(List<Line> lines) {
        return lines.stream()
                .sorted(Comparator.comparingDouble(Line::rank).reversed())
                .map(Line::markdown)
                .collect(Collectors.joining("\n", HEAD, ""));
    }

    private static Usage net(Outcome.Measured measured) {
        return measured.tenfold().minus(measured.fixed());
    }

    private static String format(String format, double value) {
        return String.format(Locale.ROOT, format, value);
    }
}
