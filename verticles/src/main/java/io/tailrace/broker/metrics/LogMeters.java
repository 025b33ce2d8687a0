// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.tailrace.broker.log.LogMetrics;
import java.time.Duration;

/**
 * The metrics of the log shards, summed for the node. A series for each shard would only show how keys are spread, which
 * operators cannot change.
 */
public final class LogMeters implements LogMetrics {

    private final Timer syncs;
    private final Counter appends;
    private final Counter bytes;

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
    }

    @Override
    public void synced(long nanos) {
        syncs.record(Duration.ofNanos(nanos));
    }

    @Override
    public void appended(int recordBytes) {
        appends.increment();
        bytes.increment(recordBytes);
    }
}
