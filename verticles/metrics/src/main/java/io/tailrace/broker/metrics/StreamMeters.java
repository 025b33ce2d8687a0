// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.protocol.durable.StreamReply.Status;
import io.tailrace.protocol.durable.StreamRequest.Operation;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** The metrics of durable streams. */
public final class StreamMeters {

    private static final String PREFIX = "tailrace.durable.streams.";

    private final MeterRegistry registry;
    private final Map<Operation, Map<Status, Counter>> requests = new EnumMap<>(Operation.class);

    public StreamMeters(MeterRegistry registry) {
        this.registry = registry;
        for (Operation operation : Operation.values()) {
            requests.put(operation, new ConcurrentHashMap<>());
        }
    }

    /** Counts a reply. Any thread may call it. */
    public void replied(Operation operation, Status status) {
        Objects.requireNonNull(requests.get(operation))
                .computeIfAbsent(status, first -> Counter.builder(PREFIX + "requests")
                        .description("Requests for durable streams that this node received from clients")
                        .tag("operation", operation.name().toLowerCase(Locale.ROOT))
                        .tag("outcome", status.name().toLowerCase(Locale.ROOT))
                        .register(registry))
                .increment();
    }

    public void watch(Supplier<Number> waitingReads, Supplier<Number> cacheBytes) {
        Gauge.builder(PREFIX + "waiting.reads", waitingReads)
                .description("Reads of durable streams that wait at this leader")
                .register(registry);
        Gauge.builder(PREFIX + "cache.bytes", cacheBytes)
                .description("Heap of the cached durable streams and their recent messages")
                .register(registry);
    }
}
