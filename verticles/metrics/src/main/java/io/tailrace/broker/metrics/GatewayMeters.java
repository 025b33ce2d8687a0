// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.gateway.memory.GatewayMemory;
import io.tailrace.gateway.subscription.GatewayMetrics;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Browsers, and what they are sent. No label is of a client's choosing. */
public final class GatewayMeters implements GatewayMetrics {

    private final AtomicLong sockets = new AtomicLong();
    private final AtomicLong streams = new AtomicLong();
    private final AtomicLong subscriptions = new AtomicLong();
    private final Map<Handshake, Counter> handshakes = new EnumMap<>(Handshake.class);
    private final Counter records;
    private final Counter bytes;
    private final Counter starved;
    private final Counter published;
    private final Counter refused;
    private final StreamMeters durableStreams;
    private volatile LongSupplier tableLagMs = () -> 0;

    public GatewayMeters(MeterRegistry registry) {
        durableStreams = new StreamMeters(registry);
        gauge(registry, "sockets", sockets, "WebSockets that are open");
        gauge(registry, "streams", streams, "Streams of server-sent events that are open");
        gauge(registry, "subscriptions", subscriptions, "Subscriptions of WebSockets and streams");
        Gauge.builder("tailrace.gateway.table.lag.seconds", () -> tableLagMs.getAsLong() / 1000.0)
                .description("How far the slowest live table with clients is behind its topic")
                .register(registry);
        for (Handshake outcome : Handshake.values()) {
            Counter counter = Counter.builder("tailrace.gateway.handshakes")
                    .description("WebSockets that were to be opened")
                    .tag("outcome", outcome.name().toLowerCase(Locale.ROOT))
                    .register(registry);
            handshakes.put(outcome, counter);
        }
        records = counter(registry, "delivered.records", "Records sent to subscribers");
        bytes = counter(registry, "delivered.bytes", "Bytes of keys, values and headers sent to subscribers");
        starved = counter(registry, "starved", "Times that a delivery used up a subscription's credit");
        published = counter(registry, "published.records", "Records written for browsers");
        refused = counter(registry, "refused.records", "Records that were not written for browsers");
    }

    static void watch(MeterRegistry registry, GatewayMemory memory) {
        for (GatewayMemory.Use use : GatewayMemory.Use.values()) {
            Gauge.builder("tailrace.gateway.memory.bytes", memory, it -> (double) it.usedBytes(use))
                    .description("Estimated memory of the gateway's clients")
                    .tag("use", use.name().toLowerCase(Locale.ROOT))
                    .register(registry);
        }
        Gauge.builder("tailrace.gateway.memory.limit.bytes", memory, it -> (double) it.limitBytes())
                .description("The gateway's memory budget")
                .register(registry);
        Gauge.builder("tailrace.gateway.memory.utilization", memory, GatewayMemory::utilization)
                .description("How full the gateway is; above 1, it refuses new clients")
                .register(registry);
        FunctionCounter.builder("tailrace.gateway.memory.refusals", memory, it -> (double) it.refusals())
                .description("Connections and subscriptions that were refused for lack of memory")
                .register(registry);
        FunctionCounter.builder("tailrace.gateway.memory.evictions", memory, it -> (double) it.evictions())
                .description("Stalled or idle clients that were disconnected to free memory")
                .register(registry);
    }

    public void watchTables(LongSupplier lagMs) {
        tableLagMs = lagMs;
    }

    public StreamMeters durableStreams() {
        return durableStreams;
    }

    private static void gauge(MeterRegistry registry, String name, AtomicLong value, String description) {
        Gauge.builder("tailrace.gateway." + name, value, AtomicLong::get)
                .description(description)
                .register(registry);
    }

    private static Counter counter(MeterRegistry registry, String name, String description) {
        return Counter.builder("tailrace.gateway." + name)
                .description(description)
                .register(registry);
    }

    @Override
    public void sockets(int change) {
        sockets.addAndGet(change);
    }

    @Override
    public void handshake(Handshake outcome) {
        Objects.requireNonNull(handshakes.get(outcome)).increment();
    }

    @Override
    public void streams(int change) {
        streams.addAndGet(change);
    }

    @Override
    public void subscriptions(int change) {
        subscriptions.addAndGet(change);
    }

    @Override
    public void delivered(int recordCount, long recordBytes, boolean creditLeft) {
        records.increment(recordCount);
        bytes.increment(recordBytes);
        if (!creditLeft) {
            starved.increment();
        }
    }

    @Override
    public void published(int written, int notWritten) {
        published.increment(written);
        refused.increment(notWritten);
    }
}
