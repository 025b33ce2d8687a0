// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.backup.BackupState;
import java.util.Optional;
import java.util.function.Supplier;

/** The state of the cluster's backup; the same on each node that has one, and NaN on other nodes. */
public final class BackupMeters {

    private BackupMeters() {}

    public static void register(MeterRegistry registry, Supplier<Optional<BackupState>> state) {
        long startedMs = System.currentTimeMillis();
        Gauge.builder("tailrace.backup.age.seconds", () -> state.get()
                        .map(it -> it.lastWholeMs() > 0 ? it.lastWholeMs() : startedMs)
                        .map(sinceMs -> Math.max(0, System.currentTimeMillis() - sinceMs) / 1e3)
                        .orElse(Double.NaN))
                .description(
                        "Age of the newest point that has all records; without one, the time since the node started")
                .register(registry);
        Gauge.builder(
                        "tailrace.backup.bytes",
                        () -> state.get().map(it -> (double) it.bytes()).orElse(Double.NaN))
                .description("Bytes of the records in the newest state of the backup")
                .register(registry);
    }
}
