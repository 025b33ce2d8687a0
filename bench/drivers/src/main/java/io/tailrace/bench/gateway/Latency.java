// SPDX-License-Identifier: Apache-2.0
package io.tailrace.bench.gateway;

import io.tailrace.bench.Measure;
import java.util.List;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/** Collects latencies from several event loops, but only while the measurement runs. */
final class Latency {

    private static final long MAX_LATENCY_NS = 600_000_000_000L;

    private final Histogram histogram = histogram();
    private volatile boolean counting;

    /** Returns a thread-safe histogram for latencies in nanoseconds. */
    static Histogram histogram() {
        return new ConcurrentHistogram(MAX_LATENCY_NS, 3);
    }

    void count(boolean wanted) {
        counting = wanted;
    }

    void add(long ns) {
        if (counting) {
            histogram.recordValue(Math.clamp(ns, 0, MAX_LATENCY_NS));
        }
    }

    List<Measure> measures(String prefix) {
        return measures(prefix, histogram);
    }

    static List<Measure> measures(String prefix, Histogram histogram) {
        return List.of(
                new Measure(prefix + ".mean", histogram.getMean() / 1e6, "ms"),
                new Measure(prefix + ".p50", histogram.getValueAtPercentile(50) / 1e6, "ms"),
                new Measure(prefix + ".p99", histogram.getValueAtPercentile(99) / 1e6, "ms"),
                new Measure(prefix + ".p99_9", histogram.getValueAtPercentile(99.9) / 1e6, "ms"),
                new Measure(prefix + ".max", histogram.getMaxValue() / 1e6, "ms"));
    }
}
