// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench;

import java.util.List;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** Collects latencies from any thread, and reports their percentiles for each round and for all rounds. */
final class Latencies {

    private static final int SIGNIFICANT_DIGITS = 3;

    private final Recorder round = new Recorder(SIGNIFICANT_DIGITS);
    private final Histogram all = new Histogram(SIGNIFICANT_DIGITS);

    void record(long latencyNs) {
        round.recordValue(Math.max(0, latencyNs));
    }

    List<Measure> endRound(String prefix, boolean counts) {
        Histogram ended = round.getIntervalHistogram();
        if (counts) {
            all.add(ended);
        }
        return percentiles(prefix, ended);
    }

    List<Measure> totals(String prefix) {
        return percentiles(prefix, all);
    }

    private static List<Measure> percentiles(String prefix, Histogram histogram) {
        return List.of(
                new Measure(prefix + ".p50", histogram.getValueAtPercentile(50) / 1e6, "ms"),
                new Measure(prefix + ".p99", histogram.getValueAtPercentile(99) / 1e6, "ms"),
                new Measure(prefix + ".p99_9", histogram.getValueAtPercentile(99.9) / 1e6, "ms"),
                new Measure(prefix + ".max", histogram.getMaxValue() / 1e6, "ms"));
    }
}
