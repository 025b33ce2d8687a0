// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.backup.BackupState;
import java.util.function.Supplier;

/** The state of the cluster's backup; the same on each node that has one. */
public final class BackupMeters {

    private BackupMeters() {}

    public static void register(MeterRegistry registry, Supplier<BackupState> state) {
        long startedMs = System.currentTimeMillis();
        Gauge.builder("tailrace.backup.age.seconds", () -> {
                    long pointMs = state.get().lastPointMs();
                    return Math.max(0, System.currentTimeMillis() - (pointMs > 0 ? pointMs : startedMs)) / 1e3;
                })
                .description(
                        "Age of the newest point that can be restored; without one, the time since the node started")
                .register(registry);
        Gauge.builder("tailrace.backup.bytes", () -> state.get().bytes())
                .description("Bytes of the records in the newest state of the backup")
                .register(registry);
    }
}
