// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import java.util.Map;

/** A count with exponentially weighted rates, and the attributes of Kafka's meters. Thread-safe. */
final class MovingRate implements MetricBeans.Attributes {

    private static final double[] WINDOW_SECONDS = {60, 300, 900};

    private final String eventType;
    private final double[] rates = new double[WINDOW_SECONDS.length];
    private long count;
    private long countAtTick;
    private double ageSeconds;

    MovingRate(String eventType) {
        this.eventType = eventType;
    }

    synchronized void add(long events) {
        count += events;
    }

    /** Raises the count to the total of another counter. */
    synchronized void advanceTo(long total) {
        count = Math.max(count, total);
    }

    /** Updates the rates with the events of the last {@code seconds}. */
    synchronized void tick(double seconds) {
        double current = (count - countAtTick) / seconds;
        for (int i = 0; i < rates.length; i++) {
            double weight = ageSeconds == 0 ? 1 : 1 - Math.exp(-seconds / WINDOW_SECONDS[i]);
            rates[i] += weight * (current - rates[i]);
        }
        countAtTick = count;
        ageSeconds += seconds;
    }

    @Override
    public synchronized Map<String, Object> get() {
        return Map.of(
                "Count",
                count,
                "MeanRate",
                ageSeconds == 0 ? 0.0 : countAtTick / ageSeconds,
                "OneMinuteRate",
                rates[0],
                "FiveMinuteRate",
                rates[1],
                "FifteenMinuteRate",
                rates[2],
                "EventType",
                eventType,
                "RateUnit",
                "SECONDS");
    }
}
