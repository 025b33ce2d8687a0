// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.micrometer.core.instrument.distribution.CountAtBucket;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;

/**
 * The attributes of Kafka's histograms, in milliseconds, for the last snapshots of a timer. Percentiles are interpolated within
 * the timer's buckets, as Prometheus does, so that requests do no extra work for JMX. Thread-safe.
 */
final class RecentTimes implements MetricBeans.Attributes {

    private static final Map<String, Double> PERCENTILES =
            Map.of("50", 0.5, "75", 0.75, "95", 0.95, "98", 0.98, "99", 0.99, "999", 0.999);

    private final int maxIntervals;
    private final ArrayDeque<HistogramSnapshot> snapshots = new ArrayDeque<>();

    RecentTimes(int maxIntervals) {
        this.maxIntervals = maxIntervals;
        snapshots.add(HistogramSnapshot.empty(0, 0, 0));
    }

    /** @param snapshot cumulative counts since the start of the process */
    synchronized void add(HistogramSnapshot snapshot) {
        snapshots.addLast(snapshot);
        if (snapshots.size() > maxIntervals + 1) {
            snapshots.removeFirst();
        }
    }

    @Override
    public synchronized Map<String, Object> get() {
        HistogramSnapshot first = snapshots.getFirst();
        HistogramSnapshot last = snapshots.getLast();
        long count = last.count() - first.count();
        Map<String, Object> attributes = new HashMap<>();
        attributes.put("Count", last.count());
        attributes.put("Mean", count == 0 ? 0.0 : (last.total(MILLISECONDS) - first.total(MILLISECONDS)) / count);
        attributes.put("Max", last.max(MILLISECONDS));
        PERCENTILES.forEach((name, share) ->
                attributes.put(name + "thPercentile", count == 0 ? 0.0 : timeAt(share * count, first, last)));
        return attributes;
    }

    private static double timeAt(double rank, HistogramSnapshot first, HistogramSnapshot last) {
        CountAtBucket[] before = first.histogramCounts();
        CountAtBucket[] now = last.histogramCounts();
        double maxMs = last.max(MILLISECONDS);
        double lowerMs = 0;
        double below = 0;
        for (int i = 0; i < now.length; i++) {
            double upperMs = Math.min(now[i].bucket(MILLISECONDS), maxMs);
            double upTo = now[i].count() - (i < before.length ? before[i].count() : 0);
            if (upTo >= rank) {
                return lowerMs + (upperMs - lowerMs) * (rank - below) / (upTo - below);
            }
            lowerMs = upperMs;
            below = upTo;
        }
        return maxMs;
    }
}
