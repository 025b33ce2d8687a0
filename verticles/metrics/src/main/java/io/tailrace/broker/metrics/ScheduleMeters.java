// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** The metrics of scheduled delivery. Thread-safe. */
public final class ScheduleMeters {
    private final MeterRegistry registry;
    private final Timer lateness;

    public ScheduleMeters(MeterRegistry registry) {
        this.registry = registry;
        this.lateness = Timer.builder("tailrace.schedules.lateness")
                .description("Time from a scheduled record's due time to the acknowledgement by its target")
                .serviceLevelObjectives(LongStream.of(10, 50, 250, 1_000, 5_000, 60_000)
                        .mapToObj(Duration::ofMillis)
                        .toArray(Duration[]::new))
                .register(registry);
    }

    public void delivered(long latenessMs) {
        lateness.record(latenessMs, TimeUnit.MILLISECONDS);
    }

    public void watch(Supplier<Number> waiting) {
        Gauge.builder("tailrace.schedules.waiting", waiting)
                .description(
                        "Records that wait in the scheduling partitions that this node leads; NaN while one is loading")
                .register(registry);
    }
}
