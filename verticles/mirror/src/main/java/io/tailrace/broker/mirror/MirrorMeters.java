// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.mirror;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicLong;

/** The metrics of this node's mirror. They are registered when the first mirror starts. */
final class MirrorMeters {
    private final AtomicLong partitions = new AtomicLong();
    private final AtomicLong failing = new AtomicLong();
    private final AtomicLong lag = new AtomicLong();
    private final Counter bytes;
    private final Counter throttledSeconds;

    MirrorMeters(MeterRegistry registry) {
        gauge(
                registry,
                "tailrace.mirror.partitions",
                partitions,
                "Partitions that this node copies from another cluster");
        gauge(
                registry,
                "tailrace.mirror.partitions.failing",
                failing,
                "Mirrored partitions that this node cannot copy now");
        gauge(
                registry,
                "tailrace.mirror.lag.records",
                lag,
                "Offsets that this node's copies lacked at the source's last response");
        bytes = Counter.builder("tailrace.mirror.copied.bytes")
                .description("Bytes of batches copied from the source")
                .register(registry);
        throttledSeconds = Counter.builder("tailrace.mirror.throttled.seconds")
                .description("How long quotas of the source delayed the mirror")
                .register(registry);
    }

    private static void gauge(MeterRegistry registry, String name, AtomicLong value, String description) {
        Gauge.builder(name, value, AtomicLong::get).description(description).register(registry);
    }

    void update(Collection<CopiedPartition> all) {
        partitions.set(all.size());
        failing.set(all.stream().filter(it -> !it.problem().isEmpty()).count());
        lag.set(all.stream().mapToLong(CopiedPartition::lag).sum());
    }

    long failingPartitions() {
        return failing.get();
    }

    void copied(int count) {
        bytes.increment(count);
    }

    void throttled(int ms) {
        throttledSeconds.increment(ms / 1000.0);
    }
}
