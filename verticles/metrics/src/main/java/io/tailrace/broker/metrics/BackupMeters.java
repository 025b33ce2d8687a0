// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.broker.backup.BackupState;
import io.tailrace.broker.backup.BackupStatus;
import java.util.Optional;
import java.util.function.Supplier;

/** The state of the cluster's backup; the same on each node that has one, and NaN on other nodes. */
public final class BackupMeters {

    private BackupMeters() {}

    public static void register(MeterRegistry registry, Supplier<Optional<BackupStatus>> status) {
        Supplier<Optional<BackupState>> state = () -> status.get().map(BackupStatus::state);
        long startedMs = System.currentTimeMillis();
        Gauge.builder("tailrace.backup.age.seconds", () -> status.get()
                        .map(it -> it.ageSeconds(BackupState::lastWholeMs, startedMs, System.currentTimeMillis()))
                        .orElse(Double.NaN))
                .description(
                        "Age of the newest point that has all records; NaN just after a start; if none is known later, the time since the start")
                .register(registry);
        Gauge.builder(
                        "tailrace.backup.bytes",
                        () -> state.get().map(it -> (double) it.bytes()).orElse(Double.NaN))
                .description("Bytes of the records in the newest state of the backup")
                .register(registry);
        Gauge.builder("tailrace.backup.verified.age.seconds", () -> status.get()
                        .map(it -> it.ageSeconds(BackupState::verifiedMs, startedMs, System.currentTimeMillis()))
                        .orElse(Double.NaN))
                .description(
                        "Time since the last complete verification of the backup began; NaN just after a start; if none is known later, the time since the start")
                .register(registry);
        Gauge.builder("tailrace.backup.problems", () -> status.get()
                        .map(it -> (double) it.problemCount(System.currentTimeMillis()))
                        .orElse(Double.NaN))
                .description("Problems that tailrace backup status shows")
                .register(registry);
    }
}
