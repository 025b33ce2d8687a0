// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import com.sun.management.OperatingSystemMXBean;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tailrace.broker.partitions.LogMetrics;
import io.tailrace.broker.partitions.OverloadMonitor;
import io.tailrace.broker.partitions.OverloadMonitor.Cause;
import io.tailrace.broker.partitions.OverloadMonitor.Overload;
import io.tailrace.protocol.time.SteadyClock;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Optional;

/**
 * The metrics of the log shards, summed for the node. A series for each shard would only show how keys are spread, which
 * operators cannot change.
 */
public final class LogMeters implements LogMetrics {

    private static final long RECENT_NANOS = 1_000_000_000;

    private final OverloadMonitor monitor = new OverloadMonitor(LogMeters::cpuLoad, SteadyClock.nowMs());
    private final Counter delayed;
    private final Counter cancelled;
    private final Timer syncs;
    private final Counter appends;
    private final Counter bytes;
    private volatile long syncedNanos = System.nanoTime() - RECENT_NANOS;

    public LogMeters(MeterRegistry registry) {
        syncs = Timer.builder("tailrace.log.sync")
                .description("Group commits: how long the disk took to make what had been written durable")
                .serviceLevelObjectives(
                        Duration.ofNanos(250_000),
                        Duration.ofMillis(1),
                        Duration.ofMillis(4),
                        Duration.ofMillis(16),
                        Duration.ofMillis(64),
                        Duration.ofMillis(256),
                        Duration.ofSeconds(1))
                .register(registry);
        appends = Counter.builder("tailrace.log.appends")
                .description("Appends to partitions: one for each partition of a produce request")
                .register(registry);
        bytes = Counter.builder("tailrace.log.append.bytes")
                .description("Bytes of record batches appended")
                .register(registry);
        delayed = Counter.builder("tailrace.log.delayed.seconds")
                .description("Time in which producers waited for back-pressure, summed over the shards")
                .register(registry);
        cancelled = Counter.builder("tailrace.log.cancelled.appends")
                .description("Appends whose producer disconnected while they waited for back-pressure")
                .register(registry);
        for (Cause cause : Cause.values()) {
            Gauge.builder(
                            "tailrace.overload",
                            () -> overload().filter(it -> it.cause() == cause).isPresent() ? 1 : 0)
                    .description("1 while the node is at its limit for this cause")
                    .tag("cause", cause.label())
                    .register(registry);
        }
    }

    /** Returns why the node slows producers down, if it does. */
    public Optional<Overload> overload() {
        return monitor.overload();
    }

    private static double cpuLoad() {
        return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getCpuLoad();
    }

    @Override
    public void delayed(int replicaId, long millis) {
        delayed.increment(millis / 1000.0);
        monitor.delayed(replicaId, millis);
    }

    @Override
    public void cancelled(int requests) {
        cancelled.increment(requests);
        monitor.cancelled(requests);
    }

    @Override
    public void tick() {
        monitor.tick(SteadyClock.nowMs());
    }

    @Override
    public boolean hasRecentSyncs() {
        return System.nanoTime() - syncedNanos < RECENT_NANOS;
    }

    @Override
    public void synced(long nanos) {
        syncs.record(Duration.ofNanos(nanos));
        monitor.synced(nanos);
        syncedNanos = System.nanoTime();
    }

    @Override
    public void appended(int recordBytes) {
        appends.increment();
        bytes.increment(recordBytes);
    }
}
