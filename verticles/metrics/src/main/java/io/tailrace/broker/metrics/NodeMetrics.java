// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tailrace.broker.api.telemetry.ClientMetrics;
import io.tailrace.broker.bus.RackTraffic;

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

    PrometheusMeterRegistry prometheus() {
        return registry;
    }
}
