// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tailrace.broker.api.telemetry.ClientMetrics;
import io.tailrace.broker.bus.RackTraffic;
import io.tailrace.cluster.memory.MemoryPlan;
import io.tailrace.cluster.memory.MemoryUse;
import io.tailrace.gateway.memory.GatewayMemory;

/** All metrics of a node, in one registry. */
public final class NodeMetrics {

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final ListenerMeters listeners = new ListenerMeters(registry);
    private final LogMeters logs = new LogMeters(registry);
    private final GatewayMeters gateway = new GatewayMeters(registry);
    private final ClientMetrics clients = new ClientMetrics();

    /** Returns the registry, for components with their own meters. Their labels must not come from clients. */
    public MeterRegistry registry() {
        return registry;
    }

    public ListenerMeters listeners() {
        return listeners;
    }

    public LogMeters logs() {
        return logs;
    }

    public GatewayMeters gateway() {
        return gateway;
    }

    /** Returns the metrics that clients push (KIP-714). */
    public ClientMetrics clients() {
        return clients;
    }

    /** Publishes the bytes between racks. */
    public void watch(RackTraffic racks) {
        for (RackTraffic.Cause cause : RackTraffic.Cause.values()) {
            FunctionCounter.builder("tailrace.cross.rack.bytes", racks, it -> it.bytes(cause))
                    .description("Bytes that this node exchanged with other racks")
                    .tag("cause", cause.label())
                    .register(registry);
        }
    }

    /** Publishes each use of the heap. */
    public void watch(MemoryPlan plan) {
        for (MemoryUse use : MemoryUse.values()) {
            Gauge.builder("tailrace.memory.bytes", plan.account(use), it -> (double) it.usedBytes())
                    .description("Estimated heap of one use in the memory plan")
                    .tag("use", use.label())
                    .register(registry);
            Gauge.builder("tailrace.memory.limit.bytes", plan.account(use), it -> (double) it.limitBytes())
                    .description("Heap that one use may take now, beside the others")
                    .tag("use", use.label())
                    .register(registry);
        }
        Gauge.builder("tailrace.memory.ceiling.bytes", plan, it -> (double) it.ceilingBytes())
                .description("Heap that all uses may take together")
                .register(registry);
        Gauge.builder("tailrace.memory.free.bytes", plan, it -> (double) it.freeBytes())
                .description("Heap below the ceiling that is neither in use nor guaranteed to a use")
                .register(registry);
    }

    /** Publishes the memory of browsers in detail. */
    public void watch(GatewayMemory memory) {
        GatewayMeters.watch(registry, memory);
    }

    PrometheusMeterRegistry prometheus() {
        return registry;
    }
}
